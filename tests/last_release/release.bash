# SPDX-License-Identifier: Apache-2.0
# release.bash: builds the program of a release from git, once. Sourced after e2e/lib.sh.
last_release=8260dad # 0.5.0
union_flag() { # the releases rely on `{0}` to clear a whole union, which gcc now does only on request
    local flag=-fzero-init-padding-bits=unions
    ! ${CC:-cc} $flag -E - </dev/null &>/dev/null || echo $flag
}
build_release() ( # build_release COMMIT FOLDER; with -O1, which compiles sooner
    mkdir -p "$2" && exec 9>"$2/lock" && flock 9 && # tests run side by side
        git -C "$CRETO_ROOT" archive "$1" | tar -x -C "$2" && cd "$2" &&
        ln -sfn "$CRETO_ROOT/.deps" .deps &&
        cmake --preset release -DCR_WERROR=OFF -DCMAKE_BUILD_TYPE=None -DCMAKE_C_FLAGS="-O1 $(union_flag)" &&
        CCACHE_BASEDIR=$PWD ninja -C build/release creto && # so that all clones find its objects in a cache
        touch built
)
use_release() { # use_release COMMIT: its folder is $release, and its program $old
    release=${CRETO_ROOT:?}/build/released/$1
    old=$release/build/release/bin/creto
    [ -e "$release/built" ] || must "release $1 builds" works build_release "$1" "$release"
}
