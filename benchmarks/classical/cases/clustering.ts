import type { Family } from '../case.ts'

/** Both sides run the same number of iterations, each from its own k-means++ start. */
const kMeans = (k: number, iterations: number) => ({
  estimator: 'KMeans',
  options: { k, maxIterations: iterations, tol: 0 },
  peers: { 'scikit-learn': { make: 'k_means', options: { n_clusters: k, max_iter: iterations, tol: 0, n_init: 1 } } },
})

export const clustering: Family = {
  name: 'clustering',
  install: 'pip install scikit-learn==1.9.1',
  cases: [
    { title: 'k-means, 10 clusters of MNIST', rows: 'mnist', ...kMeans(10, 20) },
    { title: 'k-means, 10 clusters of 1 M × 20', rows: 'blobs, 1 M × 20', ...kMeans(10, 20) },
    { title: 'k-means, 100 clusters of 1 M × 20', rows: 'blobs, 1 M × 20', ...kMeans(100, 20) },
    {
      title: 'mini-batch k-means, 100 clusters of 1 M × 20',
      rows: 'blobs, 1 M × 20',
      estimator: 'MiniBatchKMeans',
      options: { nClusters: 100 },
      peers: { 'scikit-learn': { make: 'mini_batch_k_means', options: { n_clusters: 100, n_init: 1 } } },
    },
  ],
}
