---
# The discovery role validates all settings, once per run.
argument_specs: {}
