/*
 * Starts MPI with thread support, as tutti does, and prints a line when all processes are ready. No header is needed:
 *   cc -o empty-mpi empty-mpi.c -l:libmpi.so.40
 */
#include <stdio.h>

extern int MPI_Init_thread(int *, char ***, int, int *);
extern int MPI_Barrier(void *);
extern int MPI_Finalize(void);
extern char ompi_mpi_comm_world[];

#define THREAD_MULTIPLE 3

int main(int argc, char **argv) {
  int provided;
  MPI_Init_thread(&argc, &argv, THREAD_MULTIPLE, &provided);
  MPI_Barrier(ompi_mpi_comm_world);
  puts("ready");
  fflush(stdout);
  return MPI_Finalize();
}
