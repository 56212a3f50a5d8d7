//! Links the loader statically, and tells it where the engine is. So a program runs without a search path.

use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;

const ENGINE: &str = "libledger-engine.so.1";

fn run(command: &mut Command) {
    match command.status() {
        Ok(status) if status.success() => {}
        result => panic!("{command:?} has failed: {result:?}"),
    }
}

fn setting(name: &str) -> Option<String> {
    println!("cargo::rerun-if-env-changed={name}");
    env::var(name).ok().filter(|value| !value.is_empty())
}

fn pkg_config(question: &str) -> Option<String> {
    let answer = Command::new("pkg-config").args([question, "ledger"]).output().ok()?;
    let text = String::from_utf8(answer.stdout).ok()?;
    answer.status.success().then(|| text.trim().into())
}

fn installed() -> Option<PathBuf> {
    setting("PKG_CONFIG_PATH");
    if let Some(dir) = setting("LEDGER_LIB_DIR") {
        return Some(dir.into());
    }
    let dir = pkg_config("--variable=libdir")?;
    // The crate has none of the engine's code, so upgrading only the crate corrects nothing in it.
    let version = pkg_config("--modversion")?;
    let ours = env!("CARGO_PKG_VERSION");
    if version != ours {
        println!(
            "cargo::warning=the crate has the version {ours}, and the engine in {dir} {version}: run make install"
        );
    }
    Some(dir.into())
}

fn build_engine(out: &Path, arch: &str) -> PathBuf {
    let has_go = Command::new("go").arg("version").output().is_ok();
    assert!(
        has_go && Path::new("../Makefile").exists(),
        "libledger was not found: install it and set PKG_CONFIG_PATH or LEDGER_LIB_DIR, or install Go"
    );
    run(Command::new("make").args(["-C", "..", "engine"]).arg(format!("OUT={}", out.display())).env("GOARCH", arch));
    out.join("lib")
}

fn main() {
    let target = env::var("TARGET").unwrap();
    let arch = match target.as_str() {
        "x86_64-unknown-linux-gnu" => "amd64",
        "aarch64-unknown-linux-gnu" => "arm64",
        _ => panic!("libledger needs Linux with glibc on x86-64 or arm64, and not {target}"),
    };
    let features = env::var("CARGO_CFG_TARGET_FEATURE").unwrap_or_default();
    assert!(!features.contains("crt-static"), "a static program cannot load Ledger's engine");
    let out = PathBuf::from(env::var("OUT_DIR").unwrap());
    let dir = installed().unwrap_or_else(|| build_engine(&out, arch));
    assert!(dir.join(ENGINE).exists(), "{dir:?} has no {ENGINE}");
    let dir = dir.canonicalize().unwrap();

    let object = out.join("loader.o");
    run(Command::new(setting("CC").unwrap_or("cc".into()))
        .args(["-std=c23", "-O2", "-fPIC", "-c", "../loader/loader.c"])
        .arg(format!("-DLEDGER_ENGINE_DIR=\"{}\"", dir.display()))
        .arg("-o")
        .arg(&object));
    run(Command::new(setting("AR").unwrap_or("ar".into())).arg("crs").arg(out.join("libledger-loader.a")).arg(&object));
    println!("cargo::rustc-link-search=native={}", out.display());
    println!("cargo::rustc-link-lib=static=ledger-loader");
    println!("cargo::rerun-if-changed=../loader");
    println!("cargo::rerun-if-changed=../include/ledger.h");
}
