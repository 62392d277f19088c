# The Python environment that ./bootstrap creates in build/conda. Its PyTorch
# serves both the program and Python tasks, unless CAPS_PYTHON names another.
channels:
  - conda-forge
  - nodefaults
dependencies:
  # PyTorch with LibTorch, on OpenBLAS.
  - libblas=3.11.0=*openblas
  - pytorch=2.10.0=cpu_generic*
  # The dependencies of the Python package.
  - cloudpickle=3.1
  - jinja2=3.1
  - matplotlib-base=3.11
  - numpy=2.5
  - optuna=4.8
  - pandas=3.0
  - pip=26
  - python=3.14 # as in .python-version; PyTorch has no build for 3.15 here yet
  - safetensors=0.7
  # Tests.
  - networkx=3.7
  - pillow=12.3
  - psutil=7.2
  - pytest=9.1
