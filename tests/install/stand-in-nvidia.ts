/** Small libraries that answer like NVIDIA's. */
import { execFileSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { dirname, join } from 'node:path'

function buildLibrary(file: string, input: string): void {
  mkdirSync(dirname(file), { recursive: true })
  execFileSync('cc', ['-shared', '-fPIC', '-x', 'c', '-o', file, '-'], { input })
}

const setting = `#include <stdlib.h>
static int setting(const char *name, int usual) { return getenv(name) ? atoi(getenv(name)) : usual; }`

/** Builds `libcuda.so.1`. The variables `STATUS`, `DRIVER` and `CAPABILITY` change its answers. */
export function standInDriver(folder: string): void {
  const source = `${setting}
int cuInit(unsigned flags) { return setting("STATUS", 0); }
int cuDeviceGetCount(int *count) { *count = 1; return 0; }
int cuDriverGetVersion(int *version) { *version = setting("DRIVER", 13000); return 0; }
int cuDeviceGetAttribute(int *value, int attribute, int device) {
  int capability = setting("CAPABILITY", 90);
  *value = attribute == 75 ? capability / 10 : capability % 10;
  return 0;
}`
  buildLibrary(join(folder, 'libcuda.so.1'), source)
}

/** Builds one library that can stand for CUDA's runtime, cuBLAS and cuDNN. The variable `CUDNN` changes that version. */
export function standInLibrary(file: string): void {
  const source = `${setting}
int cudaRuntimeGetVersion(int *version) { *version = 13050; return 0; }
size_t cublasLtGetVersion(void) { return 131100; }
size_t cudnnGetVersion(void) { return setting("CUDNN", 93000); }`
  buildLibrary(file, source)
}
