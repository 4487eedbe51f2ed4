/*
 * A loop of MPI_Allreduce calls, as a library for processes that have already initialised MPI:
 *   cc -O3 -shared -fPIC -o loop.so loop.c -l:libmpi.so.40
 */
extern int MPI_Comm_dup(void *, void **);
extern int MPI_Allreduce(const void *, void *, int, void *, void *, void *);
extern char ompi_mpi_comm_world[], ompi_mpi_float[], ompi_mpi_op_sum[];

void loop(float *data, int length, int iterations) {
  static void *comm;
  if (!comm) MPI_Comm_dup(ompi_mpi_comm_world, &comm);
  for (int i = 0; i < iterations; i++) MPI_Allreduce((void *)1, data, length, ompi_mpi_float, ompi_mpi_op_sum, comm);
}
