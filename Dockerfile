# The route for macOS and Windows; see runtime/docs/tutorials/installation.md. The compiler that
# bootstrap installs is for x86-64, which Docker emulates on Arm.
# hadolint ignore=DL3029
FROM --platform=linux/amd64 debian:12-slim

WORKDIR /opt/caps
COPY . .
# The installed program needs the libraries in build/toolchain and build/conda.
RUN ./bootstrap run --version \
  && build/tools/cmake --install build --strip \
  && find build -mindepth 1 -maxdepth 1 ! -name 'conda*' ! -name 'tool*' -exec rm -rf {} + \
  && rm -rf build/conda-cache /root/.cache /var/lib/apt/lists/*

ENV VIRTUAL_ENV=/opt/venv PATH=/opt/venv/bin:/opt/caps/build/tools:$PATH
RUN build/conda/bin/python3 -m venv /opt/venv && pip install --no-cache-dir -C program=false .

WORKDIR /work
CMD ["bash"]
