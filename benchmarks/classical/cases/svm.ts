import type { Family } from '../case.ts'

/** scikit-learn uses LIBSVM. */
export const svm: Family = {
  name: 'svm',
  install: 'pip install scikit-learn==1.9.1',
  cases: [
    {
      title: 'SVC with the kernel rbf, 10,000 rows of MNIST',
      rows: 'mnist, 10,000 rows',
      estimator: 'SVC',
      peers: { 'scikit-learn': { make: 'svc' } },
    },
    {
      title: 'SVC with the kernel rbf, 10,000 rows of covtype',
      rows: 'covtype, 10,000 rows',
      estimator: 'SVC',
      peers: { 'scikit-learn': { make: 'svc' } },
    },
  ],
}
