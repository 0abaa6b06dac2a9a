# shellcheck shell=sh
# shellcheck disable=SC2034,SC2154 # the sourcing script sets some variables, and reads others
# Helpers shared by ./kvorum and the test scripts: JDK discovery, a lock that serializes builds, and mutants. Set $program and $root
# before sourcing this file. Environment: KVORUM_JAVA_HOME, the JDK to use.

JAVA_FEATURE=25

say() { printf '%s\n' "$program: $*" >&2; }
fail() { say "$*"; exit 1; }

# Sets $feature and $java_build to the versions in the release file of the JDK in $1. Fails if there is no JDK.
read_release() {
  [ -x "$1/bin/java" ] && [ -r "$1/release" ] || return 1
  feature='?'
  java_build=unknown
  while IFS='="' read -r name _ value _; do
    case "$name" in
      JAVA_VERSION) feature=${value%%[!0-9]*} ;;
      JAVA_RUNTIME_VERSION) java_build=$value ;;
    esac
  done <"$1/release"
}

# Sets $jdk and $java_build. If no JDK is suitable, lists the candidates and exits.
find_jdk() {
  found=
  on_path=$(readlink -f "$(command -v java)" 2>/dev/null) || on_path=
  for jdk in "${KVORUM_JAVA_HOME:-}" "${JAVA_HOME:-}" "${on_path%/bin/java}" \
    /usr/lib/jvm/* /opt/java/* /opt/jdk* /usr/local/java/* /Library/Java/JavaVirtualMachines/*/Contents/Home \
    "${HOME:-/nonexistent}"/.sdkman/candidates/java/* "${HOME:-/nonexistent}"/.jdks/*; do
    read_release "$jdk" || continue
    [ "$feature" != "$JAVA_FEATURE" ] || return 0
    found="$found
  Java $feature in $jdk"
  done
  say "needs a JDK $JAVA_FEATURE, found:${found:- none}"
  fail "install one (Debian/Ubuntu: a package such as temurin-$JAVA_FEATURE-jdk or openjdk-$JAVA_FEATURE-jdk-headless), or point KVORUM_JAVA_HOME at it"
}

# Whether Maven 3.10 or later is installed.
has_maven() { JAVA_HOME=$jdk mvn -B --version 2>/dev/null | grep -qE '^Apache Maven (3\.[1-9][0-9]|[4-9])'; }

# Runs Maven on the JDK in $jdk. If Maven is missing or too old, the wrapper downloads it on the first run.
maven() {
  if has_maven; then
    JAVA_HOME=$jdk mvn "$@"
  else
    JAVA_HOME=$jdk PATH=$PATH:$root/.mvn/fallback "$root/mvnw" "$@"
  fi
}

# Whether any file below the given paths, which are relative to $root, is newer than the stamp file $1.
needs_build() {
  [ -e "$1" ] || return 0
  [ -n "$(cd "$root" && stamp=$1 && shift && find pom.xml "$@" -newer "$stamp" -type f 2>/dev/null)" ]
}

# Acquires the build lock of this checkout. Maven inherits the file descriptor, so the lock is held until the last build process
# exits, even if this script is killed.
lock() {
  [ ! -w "$root" ] || mkdir -p "$root/target"
  [ -w "$root/target" ] || fail "a build is required, but $root is not writable"
  exec 9>>"$root/target/build.lock"
  take_lock -n && return
  [ -n "${has_waited:-}" ] || say "another process is building; waiting ..."
  has_waited=yes
  take_lock || fail "cannot lock $root/target/build.lock"
}

# Locks file descriptor 9. With -n, fails if another process holds the lock. Falls back to Perl because macOS lacks flock.
take_lock() {
  if command -v flock >/dev/null 2>&1; then
    flock "$@" 9
  else
    perl -MFcntl=:flock -e 'open(FILE, ">>&=", 9); exit !flock(FILE, LOCK_EX | (@ARGV ? LOCK_NB : 0))' -- "$@"
  fi
}

unlock() { exec 9>&-; }

# Builds module $1 and its dependencies, unless stamp file $2 is newer than the sources $3. Remaining arguments go to Maven.
ensure_built() {
  # shellcheck disable=SC2086
  needs_build "$2" $3 || return 0
  lock
  # shellcheck disable=SC2086
  ! needs_build "$2" $3 || build "$@"
  unlock
}

# Runs Maven. If an earlier build was killed, deletes its output first, because truncated files can look up to date. Also deletes
# the dist directory rather than overwriting it: running members keep the unlinked files open, and would crash if they changed.
build() {
  module=$1
  stamp=$2
  shift 3
  say "building (once; later starts skip this) ..."
  unfinished="$root/target/build.unfinished"
  for output in "$root"/*/target "$root"/*/*/target "$root"/*/*/*/target; do
    [ ! -e "$unfinished" ] || rm -rf "$output/classes" "$output/test-classes" "$output"/*.jar "$output/dist"
    # The generator does not delete the code of a message that no longer exists.
    [ -z "$(find "$output/../src/main/proto" -newer "$output/generated-sources" 2>/dev/null)" ] || rm -rf "$output"
  done
  rm -rf "$root/$module/target/dist"
  touch "$unfinished"
  log="$root/target/build.log"
  # The compiler runs inside Maven, and is faster with the parallel collector. That must not conflict with the user's options.
  maven_options=${MAVEN_OPTS-}
  case "$maven_options ${JAVA_TOOL_OPTIONS-} ${JDK_JAVA_OPTIONS-}" in
    *GC* | *-Xm*) ;;
    *) maven_options="$maven_options -XX:+UseParallelGC -Xms512m" ;;
  esac
  { (cd "$root" && MAVEN_OPTS=$maven_options maven -B -T1C -pl "$module" -am "$@" 2>&1) && echo "done" >"$log.status" || echo failed >"$log.status"; } |
    tee "$log" |
    awk '/Building Kvorum/ { sub(/^\[INFO\] /, ""); sub(/ 0\..*/, ""); print "  " $0; downloads = 0; fflush() }
         /Downloaded from/ { downloads++; if (downloads % 50 == 0) { print "    " downloads " files downloaded"; fflush() } }' >&2
  if [ "$(cat "$log.status")" != "done" ]; then
    # If Maven has reported no error, the wrapper could not download or start it.
    grep -m 20 '^\[ERROR\]' "$log" >&2 || tail -n 5 "$log" >&2
    fail "the build failed; its output is in $log"
  fi
  # The stamp records the build's start time, because the build may have missed later changes.
  mv "$unfinished" "$stamp"
}

# Applies the patch $1 to copies of the files that it changes, and compiles them to $2/classes with the class path $3.
compile_mutant() {
  rm -rf "$2"
  mkdir -p "$2/classes"
  sed -n 's|^+++ b/||p' "$1" | while read -r file; do
    mkdir -p "$2/src/$(dirname "$file")"
    cp "$root/$file" "$2/src/$file"
    echo "$2/src/$file"
  done >"$2/sources"
  patch -s -p1 -d "$2/src" <"$1" || fail "$1 does not apply"
  "$jdk/bin/javac" -J-XX:TieredStopAtLevel=1 --release "$JAVA_FEATURE" -nowarn -proc:none -cp "$3" -d "$2/classes" "@$2/sources" ||
    fail "$1 does not compile"
}
