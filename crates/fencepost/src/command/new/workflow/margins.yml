      - name: Measure the margins before this change
{{baseline}}
          if test -z "$base"; then
            echo "::notice::There is no baseline yet, so only the floors are checked."
            exit 0
          fi
          change=$(git rev-parse HEAD)
          git checkout --quiet --detach "$base"
          mkdir -p fencepost-baseline
          {{program}} list jobs > fencepost-baseline/jobs.txt 2> /dev/null || true
          while IFS= read -r job; do
            before="fencepost-baseline/${job%.toml}"
            # Exit codes up to 3 are results. A baseline that cannot run must not block the change that repairs it.
            if ! { {{program}} compare "$job" --out "$before" < /dev/null > /dev/null 2>&1 || test $? -le 3; }; then
              rm -rf "$before"
              echo "::warning::The earlier $job cannot be run, so only its floors are checked."
            fi
          done < fencepost-baseline/jobs.txt
          git checkout --quiet --force --detach "$change"
      - name: Check the margins
        run: |
          check() {
            name=${1%.toml}
            if test -d "fencepost-baseline/$name"; then set -- "$1" --against "fencepost-baseline/$name"; fi
            mkdir -p "$(dirname "fencepost-run/$name")"
            {{program}} compare "$@" --format github --junit "fencepost-run/$name.xml" --out "fencepost-run/$name" < /dev/null
          }
          mkdir -p fencepost-run fencepost-baseline
          touch fencepost-baseline/jobs.txt
          {{program}} list jobs > fencepost-run/jobs.txt
          # The earlier files count too, because one that this change has broken is no longer recognised.
          sort -u -o fencepost-run/jobs.txt fencepost-run/jobs.txt fencepost-baseline/jobs.txt
          test -s fencepost-run/jobs.txt || echo "::warning::There is no job file, so no lock is guarded."
          status=0
          while IFS= read -r job; do
            if test -f "$job"; then
              check "$job" || status=$?
            else
              echo "::warning::This change removes $job, so it no longer guards its lock."
            fi
          done < fencepost-run/jobs.txt
          exit "$status"
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: fencepost
          path: fencepost-run
          include-hidden-files: true
