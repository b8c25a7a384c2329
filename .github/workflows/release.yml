# See "Publish from a tag" in docs/contributing/release.md.
name: release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  build:
    runs-on: ubuntu-24.04
    environment: release
    timeout-minutes: 360
    # The same container as in test.yml, for the same reasons.
    container:
      image: debian:12
      options: --privileged --cgroupns=host --init
      volumes:
        - /mnt/drover:/drover
    env:
      DROVER_LAB_DIR: /drover/labs
      DROVER_LAB_CACHE: /drover/cache
    steps:
      - name: Install Node and git
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates git nodejs npm
          git config --system safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - name: Check the tag and the key
        env:
          HAS_KEY: ${{ secrets.SIGNING_KEY != '' }}
        run: |
          fail() { echo "::error::$1"; exit 1; }
          version=$(node -p "require('./package.json').version")
          [ "$GITHUB_REF_NAME" = "v$version" ] || fail "package.json has version $version, so the tag must be v$version"
          grep -qxF "## $version" CHANGELOG.md || fail "Add a section for $version to CHANGELOG.md"
          [ "$HAS_KEY" = true ] || fail "Add the secret SIGNING_KEY to the environment release"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Run the tests and the release gate
        run: |
          npm test
          npm run test:release
      - name: Build and sign
        env:
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
          SIGNING_PASSPHRASE: ${{ secrets.SIGNING_PASSPHRASE }}
        run: |
          secrets=$(mktemp -d)
          trap 'rm -rf "$secrets"' EXIT
          printf '%s\n' "$SIGNING_KEY" >"$secrets/key"
          printf '%s\n' "$SIGNING_PASSPHRASE" >"$secrets/passphrase"
          unset SIGNING_KEY SIGNING_PASSPHRASE
          npm run release -- --key "$secrets/key" --passphrase-file "$secrets/passphrase"
      # A release has no folders, so the apt repository becomes an archive. It has signatures of its own.
      - name: Collect the files and the notes
        run: |
          mkdir dist/publish
          cp -r dist/release dist/publish/files
          tar -C dist/publish/files -cf dist/publish/files/drover-apt-repository.tar --remove-files apt
          awk -v heading="## ${GITHUB_REF_NAME#v}" '/^## / { wanted = $0 == heading; next } wanted' CHANGELOG.md |
            sed "s|](docs/|]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/docs/|g" >dist/publish/notes.md
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: dist/publish
          compression-level: 0

  # Only this job may write to the repository, and it runs none of its code.
  publish:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
          path: dist/publish
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          cd dist/publish/files
          sha256sum --check --quiet SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag \
            --title "Drover ${GITHUB_REF_NAME#v}" --notes-file ../notes.md -- *
