/** The wheels that `tutti install gpu` fetches, and the files that it takes from them. */

export interface Wheel {
  /** The name of the file in a package index. */
  readonly name: string
  readonly sha256: string
  readonly sizeBytes: number
  /** The size of each needed file, in bytes. The files keep their paths, because the libraries find each other by them. */
  readonly files: Readonly<Record<string, number>>
}

export interface CudaRelease {
  /** The installation, relative to tutti's cache. */
  readonly folder: string
  /** The plugin, relative to that folder. */
  readonly plugin: string
  readonly wheels: readonly Wheel[]
}

/** After a change of the wheels, change `folder` too, so that several versions of tutti can share a cache. */
export const cudaRelease: CudaRelease = {
  folder: 'gpu/xla-0.12.2-cuda-13.5-cudnn-9.30-nccl-2.32',
  plugin: 'jax_plugins/xla_cuda13/xla_cuda_plugin.so',
  wheels: [
    {
      name: 'jax_cuda13_pjrt-0.12.2-py3-none-manylinux_2_27_x86_64.whl',
      sha256: 'dccd21849a3cf26779f8b5077fb42e08213fcd846191e349da3ce400de18dc1a',
      sizeBytes: 156_521_924,
      files: {
        'jax_plugins/xla_cuda13/xla_cuda_plugin.so': 402_072_360,
      },
    },
    {
      name: 'nvidia_cuda_runtime-13.5.76-py3-none-manylinux2014_x86_64.manylinux_2_17_x86_64.whl',
      sha256: '9b23c3a1cfd00e47ab730c5f74c5ae75521feb803bf4e65b7870e8b6bbff5f13',
      sizeBytes: 2_510_506,
      files: {
        'nvidia/cu13/lib/libcudart.so.13': 806_720,
        'nvidia_cuda_runtime-13.5.76.dist-info/licenses/LICENSE': 82_497,
      },
    },
    {
      name: 'nvidia_cublas-13.11.0.59-py3-none-manylinux1_x86_64.manylinux_2_5_x86_64.whl',
      sha256: 'f174229685d908a1c98313d1ac6c9acb7e5072d6c8c3830c237deb8ea3789ad8',
      sizeBytes: 401_110_711,
      files: {
        'nvidia/cu13/lib/libcublas.so.13': 47_361_960,
        'nvidia/cu13/lib/libcublasLt.so.13': 517_062_488,
        'nvidia_cublas-13.11.0.59.dist-info/licenses/LICENSE': 82_497,
      },
    },
    {
      name: 'nvidia_cudnn_cu13-9.30.0.48-py3-none-manylinux_2_27_x86_64.whl',
      sha256: '542e0c8915490ee2e378d3eb7526119c236535e61c1d6d483d62e4533a8282c6',
      sizeBytes: 500_255_189,
      files: {
        'nvidia/cudnn/lib/libcudnn.so.9': 137_432,
        'nvidia/cudnn/lib/libcudnn_adv.so.9': 92_394_577,
        'nvidia/cudnn/lib/libcudnn_cnn.so.9': 4_206_137,
        'nvidia/cudnn/lib/libcudnn_engines_precompiled.so.9': 262_171_729,
        'nvidia/cudnn/lib/libcudnn_engines_runtime_compiled.so.9': 44_079_857,
        'nvidia/cudnn/lib/libcudnn_engines_tensor_ir.so.9': 178_279_321,
        'nvidia/cudnn/lib/libcudnn_ext.so.9': 10_494_897,
        'nvidia/cudnn/lib/libcudnn_graph.so.9': 149_136_577,
        'nvidia/cudnn/lib/libcudnn_heuristic.so.9': 98_573_041,
        'nvidia/cudnn/lib/libcudnn_ops.so.9': 35_663_697,
        'nvidia_cudnn_cu13-9.30.0.48.dist-info/licenses/LICENSE': 29_574,
      },
    },
    {
      name: 'nvidia_nccl_cu13-2.32.7-py3-none-manylinux_2_27_x86_64.whl',
      sha256: 'aeb74cd018c1825f5bd5a7c3420a288c648001368b85ac3c5569aa4e7658d4ca',
      sizeBytes: 206_591_681,
      files: {
        'nvidia/nccl/lib/libnccl.so.2': 198_673_000,
        'nvidia_nccl_cu13-2.32.7.dist-info/licenses/License.txt': 1895,
      },
    },
    {
      name: 'nvidia_cuda_nvrtc-13.5.79-py3-none-manylinux2010_x86_64.manylinux_2_12_x86_64.whl',
      sha256: '6aa9dc4ff34175ec50027965859672e10adeab03aecf8b1cf67ca37b2764b313',
      sizeBytes: 58_985_366,
      files: {
        'nvidia/cu13/lib/libnvrtc-builtins.so.13.5': 7_268_296,
        'nvidia/cu13/lib/libnvrtc.so.13': 141_165_649,
        'nvidia_cuda_nvrtc-13.5.79.dist-info/licenses/LICENSE': 82_497,
      },
    },
    {
      name: 'nvidia_cuda_nvcc-13.5.79.post1-py3-none-manylinux2010_x86_64.manylinux_2_12_x86_64.whl',
      sha256: 'f798d20ae5a3684b4dd08b4d38e72c284023d21c2c99fee5917d02268e81fd6d',
      sizeBytes: 47_811_623,
      files: {
        'nvidia/cu13/bin/nvlink': 46_157_312,
        'nvidia/cu13/bin/ptxas': 50_757_648,
        'nvidia_cuda_nvcc-13.5.79.post1.dist-info/licenses/LICENSE': 82_497,
      },
    },
    {
      name: 'nvidia_nvvm-13.5.79-py3-none-manylinux2010_x86_64.manylinux_2_12_x86_64.whl',
      sha256: '6344a46b0d656b8a895ccce0e6e8d0d367b323dccaa6d8c3b0018d6d06c7caa9',
      sizeBytes: 76_376_414,
      files: {
        'nvidia/cu13/nvvm/libdevice/libdevice.10.bc': 466_792,
        'nvidia_nvvm-13.5.79.dist-info/licenses/LICENSE': 82_497,
      },
    },
  ],
}
