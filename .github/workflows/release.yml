name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/nightly.yml

  bundle:
    needs: test
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 17
      - run: .ci/set-version "${GITHUB_REF_NAME#v}"
      - run: .ci/release "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
        env:
          MAVEN_GPG_KEY: ${{ secrets.MAVEN_GPG_KEY }}
          MAVEN_GPG_PASSPHRASE: ${{ secrets.MAVEN_GPG_PASSPHRASE }}
      # A published version can never be withdrawn, so a person uploads the bundle
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: target/release/bundle.zip
          if-no-files-found: error
