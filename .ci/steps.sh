# shellcheck shell=bash
# What the steps of .ci/run share, and how they are run.

# Without the last option, Maven would compile everything again for each command
readonly MAVEN=(mvn -B --fail-at-end -Dmaven.compiler.useIncrementalCompilation=false)
# Maven for a step that has called "compile"
readonly COMPILED=("${MAVEN[@]}" -Dkotlin.compiled)
# The lines with which Maven, the fault campaign, the benchmarks and the scripts report a failure
readonly FAILURE='^\[ERROR\]|FAILED|VIOLATION|NOT CAUGHT|^Faults: |^([a-z0-9]+\.)+[A-Za-z]+(Exception|Error)\b|^Caused by'

# With CI=true, a missing server fails its tests
export CI=true LOCK_TEST_SERVERS=${LOCK_TEST_SERVERS:-/opt/lock-test-servers}

fail() {
	echo "FAILED: $*" >&2
	exit 1
}

# jdk VERSION: prints the home of a JDK of that version
jdk() {
	local home
	for home in ${JAVA_HOME:+"$JAVA_HOME"} /usr/lib/jvm/* "$LOCK_TEST_SERVERS/jdk-$1/lib/jvm"; do
		if grep -qs "^JAVA_VERSION=\"$1\\b" "$home/release" && [[ -x $home/bin/javac ]]; then
			echo "$home"
			return
		fi
	done
	fail "there is no JDK $1 in JAVA_HOME or /usr/lib/jvm"
}

# readme_command COMMENT: prints the README's command that has this comment
readme_command() {
	sed -n "s/^\(mvn .*[^ ]\) *# $1\$/\1/p" README.md | grep . || fail "the README has no command '# $1'"
}

# entries LIST: prints the lines of a list in .ci, without its comments
entries() {
	sed -E '/^(#|$)/d' ".ci/$1"
}

# For a step that runs without the step "tests"
compile() {
	[[ -e $work/compiled ]] || "${MAVEN[@]}" -q test-compile
	touch "$work/compiled"
}

# Prints the reports of this run
reports() {
	find . -name 'TEST-*.xml' -path '*/surefire-reports/*' -newer "$work/started"
}

# The console has only one line for each test class
show_failed_tests() {
	local report
	reports | xargs -r -d '\n' grep -lE '<(failure|error)\b' |
		sed 's/TEST-//; s/\.xml$//' | while read -r report; do
		printf '\n==== The end of %s\n' "$report-output.txt"
		tail -n 100 "$report-output.txt" | cut -c 1-400
		printf '\n==== FAILED: %s\n' "${report##*/}"
		grep -aPv '^\s+at (?!org\.lockspring\.)|^-*$' "$report.txt" | cut -c 1-240 | sed -n 2,25p
	done
}

run_step() {
	local from=$SECONDS
	printf '\n==== %s\n' "$1"
	# A pipeline would also wait for a server that a failed test has left behind
	(set -e; "step_$1") </dev/null > >(tee "$work/$1.log") 2>&1
	echo "$? $((SECONDS - from))" >"$work/$1.result"
}

# A class has a report for each step that runs it
show_slowest_classes() {
	printf '\n==== The slowest classes, summed over the steps\n'
	reports | xargs -r -d '\n' grep -Hom 1 '<testsuite .* time="[^"]*' |
		sed -E 's,^[^:]*/TEST-([a-z0-9]+\.)*([A-Za-z0-9]+).*",\2 ,' |
		awk '{ seconds[$1] += $2 } END { for (class in seconds) printf "%5d s  %s\n", seconds[class], class }' |
		sort -rn | sed -n 1,20p
}

# Steps with tests run one at a time, since a lock's holder that gets no processor loses the lock. A failed step does
# not hide the later ones. The result comes last, because readers may only get the end of the output.
run_steps() {
	local step status seconds=0 times="" failed=()
	local -A background=()
	for step; do
		declare -F "step_$step" >/dev/null ||
			fail "there is no step '$step'. The steps are: ${EVERY_COMMIT[*]} ${NIGHTLY[*]}"
	done
	JAVA_HOME=$(jdk 17)
	export JAVA_HOME
	work=$(mktemp -d)
	trap 'rm -rf "$work"' EXIT
	touch "$work/started"
	set +e
	for step; do
		if [[ " ${BACKGROUND[*]} " == *" $step "* ]]; then
			{
				renice -n 19 -p "$BASHPID" >/dev/null
				run_step "$step"
			} >"$work/$step.out" &
			background[$step]=$!
		else
			run_step "$step"
		fi
	done
	for step in "${!background[@]}"; do
		wait "${background[$step]}"
		cat "$work/$step.out"
	done
	for step; do
		read -r status seconds <"$work/$step.result" || status=1
		((status == 0)) || failed+=("$step")
		printf -v times '%s%-16s %5d s  %s\n' "$times" "$step" "$seconds" "$( ((status == 0)) && echo passed || echo FAILED)"
	done
	show_slowest_classes
	for step in "${failed[@]}"; do
		printf "\n==== From the output of '%s'\n" "$step"
		{ grep -aE -B 1 -A 2 "$FAILURE" "$work/$step.log" || tail -n 60 "$work/$step.log"; } |
			cut -c 1-240 | sed -n "1,$((60 / ${#failed[@]}))p"
	done
	show_failed_tests
	printf '\n==== Steps\n%s%-16s %5d s\n' "$times" total "$SECONDS"
	((${#failed[@]} == 0))
}
