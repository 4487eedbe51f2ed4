import type { Case, Family } from '../case.ts'

const svc = (title: string, rows: Case['rows']): Case => ({
  title: `SVC with the kernel rbf, ${title}`,
  rows,
  estimator: 'SVC',
  peers: { 'scikit-learn': { make: 'svc' } },
})

/** scikit-learn uses LIBSVM. */
export const svm: Family = {
  name: 'svm',
  install: 'pip install scikit-learn==1.9.1',
  cases: [
    svc('10,000 rows of MNIST', 'mnist, 10,000 rows'),
    svc('10,000 rows of covtype', 'covtype, 10,000 rows'),
    svc('10 classes of pendigits', 'pendigits'),
    svc('26 classes, 16,000 × 16', '26 classes, 16,000 × 16'),
    { ...svc('predicting 4,000 rows of 26 classes', '26 classes, 16,000 × 16'), timed: 'predict', threads: [1] },
  ],
}
