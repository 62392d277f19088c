# The manual. ./bootstrap docs builds it into build/manual.
site_name: CaPS runtime
site_dir: build/manual
docs_dir: cmake/manual/assets # the hooks add the pages
hooks:
  - cmake/manual/tree_pages.py
  - cmake/manual/generated_pages.py

strict: true
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  font: false
  features:
    - content.code.copy
    - navigation.footer
    - navigation.sections
    - navigation.tabs
    - search.highlight
  palette:
    - { media: "(prefers-color-scheme: light)", scheme: default }
    - { media: "(prefers-color-scheme: dark)", scheme: slate }
extra_css: [manual.css]
extra:
  generator: false
  polyfills: [iframe-worker.js]

plugins:
  - search:
      separator: '[\s\-,:=\[\]()"`/]+|\.(?!\d)'
  - offline

markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - tables
  - toc:
      permalink: true
      toc_depth: 3
      # The same anchors as on GitHub.
      slugify: !!python/object/apply:pymdownx.slugs.slugify { kwds: { case: lower } }

nav:
  - Home: README.md
  - Tutorials:
      - Compare methods for a paper: runtime/docs/tutorials/compare_methods.md
      - Write a protocol in Python: runtime/docs/tutorials/python_protocol.md
      - Write a protocol in C++: runtime/docs/tutorials/cpp_protocol.md
      - Replay and fork: runtime/docs/tutorials/replay.md
      - Train your own model, also on GPUs: runtime/docs/tutorials/own_model.md
      - Federated learning with many devices: runtime/docs/tutorials/cross_device.md
      - Run on a cluster: runtime/docs/tutorials/cluster.md
      - Getting started: runtime/docs/tutorials/getting_started.md
      - Installation: runtime/docs/tutorials/installation.md
      - Write a scenario: runtime/docs/tutorials/scenarios.md
      - Launch an existing program: runtime/docs/tutorials/launch.md
      - Train a language model: runtime/docs/tutorials/language_models.md
      - Examples: scenarios/examples/README.md
  - How-to guides:
      - Train:
          - Training recipes: runtime/docs/how_to/recipes.md
          - Your own data: runtime/docs/how_to/own_data.md
          - Run length and intervals: runtime/docs/how_to/steps.md
          - Training by time: runtime/docs/how_to/time.md
          - Federated learning: runtime/docs/how_to/federated.md
          - Differential privacy: runtime/docs/how_to/privacy.md
          - Compression: runtime/docs/how_to/compression.md
          - CaPS in a DDP script: runtime/docs/how_to/ddp.md
          - Robust aggregation: runtime/docs/how_to/robust.md
          - Split a model across nodes: runtime/docs/how_to/parts.md
          - Merge fragments at a server: runtime/docs/how_to/fragments.md
      - Simulate:
          - Networks: runtime/docs/how_to/networks.md
          - Host costs: runtime/docs/how_to/host_costs.md
          - Crashes and membership: runtime/docs/how_to/membership.md
          - Large models: runtime/docs/how_to/large_models.md
          - Calibration: runtime/docs/how_to/calibration.md
          - Studies on a Slurm cluster: runtime/docs/how_to/slurm_studies.md
      - Analyze and debug:
          - Reports: runtime/docs/how_to/reports.md
          - Viewer: runtime/docs/how_to/viewer.md
          - Replay from Python: runtime/docs/how_to/python_replay.md
          - Loss landscapes: runtime/docs/how_to/landscapes.md
      - Deploy:
          - Hosts files and launchers: runtime/docs/how_to/launchers.md
          - Security and private data: runtime/docs/how_to/security.md
          - Host failures: runtime/docs/how_to/host_failures.md
  - Concepts:
      - Protocols:
          - Choose a protocol: runtime/docs/concepts/protocols.md
          - Peer to peer: runtime/docs/concepts/peers.md
          - Local updates: runtime/docs/concepts/local_updates.md
          - All-reduce and servers: runtime/docs/concepts/data_parallel.md
          - The protocol model: runtime/docs/concepts/protocol_model.md
      - Runtime:
          - Determinism and threads: runtime/docs/concepts/determinism.md
          - GPUs: runtime/docs/concepts/gpus.md
          - Memory and scaling: runtime/docs/concepts/memory.md
  - Reference:
      - Glossary: runtime/docs/reference/glossary.md
      - Interfaces:
          - Scenario keys: runtime/docs/reference/keys.md
          - Outputs and exit codes: runtime/docs/reference/outputs.md
          - Recordings and the debugger: runtime/docs/reference/debugger.md
          - Studies: runtime/docs/reference/study_rules.md
          - Roles in C++: runtime/docs/reference/roles.md
          - Command line: runtime/docs/reference/command_line.md
          - Python API: runtime/docs/reference/python_api.md
          - Python protocols and compressors: runtime/docs/reference/python_protocols.md
          - Plugin API: runtime/docs/reference/plugin_api.md
          - When a plugin crashes: runtime/docs/reference/plugin_crashes.md
          - How a task is trained: runtime/docs/reference/tasks.md
          - Capabilities: runtime/docs/reference/capabilities.md
          - Features by protocol: runtime/docs/reference/features.md
          - Compatibility: runtime/docs/reference/compatibility.md
      - Rules and limits:
          - Known limits: runtime/docs/reference/limits.md
          - Results: runtime/docs/reference/result_rules.md
          - Time and traffic: runtime/docs/reference/cost_rules.md
          - Built-in protocols: runtime/docs/reference/protocol_rules.md
          - Traffic by method: runtime/docs/reference/traffic.md
          - Your own protocol: runtime/docs/reference/operations.md
          - Failures: runtime/docs/reference/membership_rules.md
          - Training recipes: runtime/docs/reference/recipe_rules.md
          - Launched programs: runtime/docs/reference/launch_rules.md
          - Data: runtime/docs/reference/data_rules.md
          - CSV files: runtime/docs/reference/tables.md
      - Measurements:
          - Study results: runtime/docs/reference/study_results.md
          - Reproductions: runtime/docs/reference/reproductions.md
          - Accuracy of simulated time: runtime/docs/reference/validation.md
          - Speed against other frameworks: tests/bench/frameworks/README.md
      - Development:
          - Contributing: CONTRIBUTING.md
          - Architecture: runtime/README.md
          - Columns of metrics.csv: actors/observation/README.md
          - Testing: tests/README.md
          - System tests: tests/cluster/system/README.md
          - Independent implementations: tests/peer/README.md
          - Reference trajectories: tests/reference/README.md
          - Changelog: CHANGELOG.md
