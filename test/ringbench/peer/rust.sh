#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Usage: rust.sh SOURCE RUST LIBRARIES OUTPUT
#
# Builds the test programs of corosync's Rust bindings into OUTPUT/target/debug. SOURCE is corosync's source tree. RUST
# and LIBRARIES hold the unpacked Debian packages of the Rust tools and crates, and of corosync's libraries.
set -eu
source=$1 rust=$2 libraries=$3 output=$4
cp -r "$source/bindings/rust/." "$output"
cd "$output"
export PATH="$rust/usr/bin:$PATH" CARGO_HOME="$output/cargo"
export LD_LIBRARY_PATH="$rust/usr/lib/x86_64-linux-gnu:$rust/usr/lib" LIBCLANG_PATH="$rust/usr/lib/x86_64-linux-gnu"

lib=$libraries/usr/lib/x86_64-linux-gnu
flags="--sysroot $rust/usr -C debuginfo=0 -L $lib -C link-arg=-Wl,--disable-new-dtags,-rpath,$lib"
for name in cpg cfg cmap quorum votequorum; do
	bindgen --no-prepend-enum-name --no-layout-tests --no-doc-comments --no-rustfmt-bindings --size_t-is-usize \
		--blocklist-function 'inet6.*|.*etsourcefilter' -o "src/sys/$name.rs" "$libraries/usr/include/corosync/$name.h" \
		-- -I "$libraries/usr/include" -isystem "$rust/usr/lib/llvm-14/lib/clang/14.0.6/include"
done

# Build the bindings and their tests as one package, with the versions of the crates that Debian has.
cp build.rs.in build.rs
mv tests/src/bin src/bin
rm -r tests
cat >Cargo.toml <<END
[package]
name = "rust-corosync"
version = "0.0.0"
edition = "2021"
[dependencies]
bitflags = "*"
lazy_static = "*"
num_enum = "*"
END
RUSTFLAGS=$flags cargo build --quiet --offline --bins \
	--config 'source.crates-io.replace-with="debian"' --config "source.debian.directory=\"$rust/usr/share/cargo/registry\""
