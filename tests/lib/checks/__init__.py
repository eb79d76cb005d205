"""The release check and the search, which run the steps of tests/checks.toml."""
