# shellcheck shell=bash
# Installs the programs that the checks of .ci/run need, unless the machine has them. A clean Debian 13 needs only JDK 25, Git,
# and micromamba, which Debian does not package.

# Installs Debian packages. Each argument is PROGRAM:PACKAGE.
install_packages() {
  local packages=() pair package
  for pair; do
    command -v "${pair%:*}" >/dev/null || packages+=("${pair#*:}")
  done
  python3 -c 'import ensurepip' 2>/dev/null || packages+=(python3-venv)
  ((${#packages[@]})) || return 0
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${packages[@]}" >/dev/null
  # Debian starts these services on installation, but the tests need their ports.
  for package in "${packages[@]}"; do
    case $package in
      etcd-server | prometheus | nginx-light) systemctl disable --now "${package%-*}" >/dev/null 2>&1 || true ;;
    esac
  done
}

# Installs the remaining arguments from conda-forge into target/$1.
install_from_conda() {
  command -v micromamba >/dev/null || { echo ".ci/run: needs ${*:2}, or micromamba to install it" >&2 && return 1; }
  [[ -d target/$1/bin ]] || micromamba create -q -y -p "$PWD/target/$1" -c conda-forge "${@:2}" >&2
}

install_gate_tools() {
  # Unlike the package gcc, build-essential includes the C library's headers.
  install_packages shellcheck:shellcheck unzip:unzip curl:curl openssl:openssl gcc:build-essential patch:patch ip:iproute2 \
    dnsmasq:dnsmasq-base go:golang etcd:etcd-server systemd-analyze:systemd chromium:chromium
  # Debian's Maven and Node.js are too old. Its Go downloads the release that each go.mod names.
  if ! (. .mvn/launcher.sh && jdk=$(jdk_home 25) && has_maven); then
    mkdir -p target/maven
    printf '#!/bin/sh\nexec "%s/mvnw" "$@"\n' "$PWD" >target/maven/mvn
    chmod +x target/maven/mvn
    export PATH="$PWD/target/maven:$PATH"
  fi
  if ! node -e 'process.exit(parseInt(process.versions.node) < 26 ? 1 : 0)' 2>/dev/null || ! command -v npm >/dev/null; then
    install_from_conda node nodejs=26
    export PATH="$PWD/target/node/bin:$PATH"
  fi
  e2e/etcd/build
}

install_full_tools() {
  install_gate_tools
  install_packages dockerd:docker.io docker-compose:docker-compose mmdebstrap:mmdebstrap promtool:prometheus mkfs.ext4:e2fsprogs
  install_packages nginx:nginx-light firefox:firefox-esr qemu-x86_64:qemu-user
  install_packages docker:docker-cli # a separate package only since Debian 13
  local program
  for program in google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12 google.golang.org/grpc/cmd/protoc-gen-go-grpc@v1.6.2 \
    github.com/fullstorydev/grpcurl/cmd/grpcurl@v1.9.4; do
    GOBIN=$PWD/target/gobin go install "$program"
  done
  # The system's Python may be externally managed (PEP 668), so missing modules go into a virtual environment.
  if ! PATH=target/python/bin:$PATH python3 -c 'import grpc, grpc_tools' 2>/dev/null; then
    python3 -m venv --clear target/python
    target/python/bin/python3 -m pip install -q grpcio grpcio-tools
  fi
  # The tests of the archive need an S3 server, and the stock tool that decrypts its objects.
  { command -v weed && command -v age && command -v zstd; } >/dev/null || install_from_conda archive-tools seaweedfs=4.18 age zstd
}

install_release_tools() {
  { command -v helm && command -v protoc; } >/dev/null || install_from_conda release-tools kubernetes-helm libprotobuf
  export PATH="$PATH:$PWD/target/release-tools/bin"
}

# Prints the home of JDK $1. Installs it if the system has none.
jdk_home() (
  . .mvn/launcher.sh
  for home in "${JAVA_HOME:-}" /usr/lib/jvm/*; do
    if read_release "$home" && [[ $feature == "$1" && -x $home/bin/javac ]]; then
      echo "$home"
      exit
    fi
  done
  install_from_conda "jdk-$1" "openjdk=$1" && echo "$PWD/target/jdk-$1/lib/jvm"
)

# Starts a container engine unless one is running, and gives it the base image. The engine stops when the script exits.
# shellcheck disable=SC2154 # steps.sh sets $work
start_docker() {
  if ! docker info >/dev/null 2>&1; then
    dockerd --pidfile "$work/dockerd.pid" >"$work/dockerd.log" 2>&1 &
    timeout 60 sh -c 'until docker info; do sleep 1; done' >/dev/null 2>&1 || { tail -n 20 "$work/dockerd.log" && return 1; }
  fi
  step "base image" deploy/image/base
}
