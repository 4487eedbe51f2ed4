// A plugin that adds streams to XLA's CPU plugin, with the functions of NCCL and CUDA that tutti calls.
//
// Each stream is a thread that exchanges through shared memory. It holds its results back until someone has waited for them, so a missing
// wait always gives wrong numbers. It also reads its arrays late, and so notices if they were freed too early.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

enum { mostRanks = 8, chunk = 1 << 14, int32 = 2, invalidArgument = 4, remoteError = 6, inProgress = 7, notReady = 600 };
typedef struct { char name[128]; } Id;
typedef struct { atomic_long arrivals; atomic_int isAborted; float parts[mostRanks][chunk]; } Shared;
typedef struct { Shared *shared; int size, rank, busyPolls; long meetings; atomic_int status; struct Stream *stream; } Comm;
typedef void *(*Entry)(void **fields);

// An exchange passes `count` numbers of every rank to all. It sums them, or keeps those of `root`, or of all ranks if that is -1.
typedef struct Work {
  struct Work *next;
  Comm *comm;
  void *readyEvent;
  const float *from;
  float *into, *result;
  size_t count, skipped, kept;
  int isSum, root, type;
  atomic_int isDone;
} Work;
typedef struct Stream { Work *_Atomic last, *delivered; atomic_int isClosed; pthread_t thread; } Stream;
typedef struct { Stream *stream; Work *work; } Event;

static Entry table[512], *real;

static int meet(Comm *comm) {
  comm->shared->arrivals++;
  for (comm->meetings++; comm->shared->arrivals < comm->meetings * comm->size; usleep(50))
    if (comm->shared->isAborted) return comm->status = remoteError;
  return 0;
}

static void exchange(Work *work) {
  Comm *comm = work->comm;
  work->result = calloc(work->count * comm->size + 1, 4);
  for (size_t first = 0; first < work->count; first += chunk) {
    size_t count = work->count - first < chunk ? work->count - first : chunk;
    memcpy(comm->shared->parts[comm->rank], work->from + first, 4 * count);
    if (meet(comm)) return;
    for (int rank = 0; rank < comm->size; rank++) {
      float *part = comm->shared->parts[rank], *into = work->result + first;
      if (work->isSum) for (size_t at = 0; at < count; at++) into[at] += part[at];
      else if (work->root < 0) memcpy(into + rank * work->count, part, 4 * count);
      else if (work->root == rank) memcpy(into, part, 4 * count);
    }
    if (meet(comm)) return;
  }
#ifdef SPOILS
  work->result[work->skipped] += 1;
#endif
}

static void *serve(void *given) {
  Stream *stream = given;
  for (Work *work = stream->delivered; ; work->isDone = 1) {
    while (!__atomic_load_n(&work->next, __ATOMIC_ACQUIRE)) {
      if (stream->isClosed) return 0;
      usleep(100);
    }
    work = work->next;
    if (work->comm) exchange(work);
    else {
      void *fields[] = { (void *)24, 0, work->readyEvent };
      real[8](fields);
      real[5](fields);
    }
  }
}

static int enqueue(Stream *stream, Work given) {
  if (given.isSum && given.type == int32) return invalidArgument;
  Work *work = memcpy(malloc(sizeof given), &given, sizeof given);
  __atomic_store_n(&stream->last->next, work, __ATOMIC_RELEASE);
  stream->last = work;
  return 0;
}

// Writes the results of a stream, up to an event that has passed.
static int deliver(Event *event) {
  if (!event->work->isDone) return notReady;
  for (Work *work = event->stream->delivered; event->work->isDone == 1; ) {
    work = event->stream->delivered = work->next;
    if (work->kept) memcpy(work->into, work->result + work->skipped, 4 * work->kept);
    free(work->result);
    work->isDone = 2;
  }
  return 0;
}

int cuDeviceGet(int *device, int number) { *device = number; return 0; }
int cuDevicePrimaryCtxRetain(void **context, int device) { *context = table; return 0; }
int cuCtxSetCurrent(void *context) { return 0; }
int cuDeviceGetUuid_v2(int *uuid, int device) {
#ifndef ONE_GPU
  uuid[0] = gettid();
#endif
  return 0;
}
int cuStreamCreate(Stream **made, unsigned flags) {
  Stream *stream = *made = calloc(1, sizeof(Stream));
  stream->last = stream->delivered = calloc(1, sizeof(Work));
  stream->delivered->isDone = 2;
  return pthread_create(&stream->thread, 0, serve, stream);
}
int cuStreamDestroy_v2(Stream *stream) { stream->isClosed = 1; return pthread_join(stream->thread, 0); }
int cuEventCreate(Event **event, unsigned flags) { *event = malloc(sizeof(Event)); return 0; }
int cuEventRecord(Event *event, Stream *stream) { *event = (Event){ stream, stream->last }; return 0; }
int cuEventQuery(Event *event) { return deliver(event); }
int cuEventDestroy_v2(Event *event) { free(event); return 0; }
// The only stream that waits for events is that of the plugin. It remembers the last one.
int cuStreamWaitEvent(Event *awaited, Event *event, unsigned flags) { *awaited = *event; return 0; }

int ncclGetUniqueId(Id *id) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return snprintf(id->name, sizeof id->name, "/tutti-stand-in-%d-%ld-%ld", gettid(), now.tv_sec, now.tv_nsec) < 0;
}
int ncclCommInitRankConfig(Comm **made, int size, Id id, int rank, unsigned *config) {
  int file = shm_open(id.name, O_CREAT | O_RDWR, 0600);
  if (config[2] != 0xcafebeef || size > mostRanks || file < 0 || ftruncate(file, sizeof(Shared))) return invalidArgument;
  Comm *comm = *made = calloc(1, sizeof(Comm));
  *comm = (Comm){ mmap(0, sizeof(Shared), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0), size, rank, .busyPolls = 3 };
  close(file);
  meet(comm);
  shm_unlink(id.name);
  return inProgress;
}
int ncclCommGetAsyncError(Comm *comm, int *status) { *status = comm->busyPolls-- > 0 ? inProgress : comm->status; return 0; }
int ncclCommAbort(Comm *comm) { comm->shared->isAborted = 1; return 0; }
int ncclGroupStart(void) { return 0; }
int ncclGroupEnd(void) { return 0; }

#define ARRAY float *from, float *into, size_t count, int type
#define LINK Comm *comm, Stream *stream
#define START(...) return comm->busyPolls > 0 ? invalidArgument : enqueue(stream, (Work){ .comm = comm, .type = type, __VA_ARGS__ })
#define BOTH .from = from, .into = into
int ncclAllReduce(ARRAY, int op, LINK) { START(BOTH, .count = count, .kept = count, .isSum = 1); }
int ncclReduce(ARRAY, int op, int root, LINK) { START(BOTH, .count = count, .kept = root == comm->rank ? count : 0, .isSum = 1); }
int ncclReduceScatter(ARRAY, int op, LINK) { START(BOTH, .count = count * comm->size, .skipped = count * comm->rank, .kept = count, .isSum = 1); }
int ncclBroadcast(ARRAY, int root, LINK) { START(BOTH, .count = count, .kept = count, .root = root); }
int ncclAllGather(ARRAY, LINK) { START(BOTH, .count = count, .kept = count * comm->size, .root = -1); }
int ncclSend(float *from, size_t count, int type, int peer, LINK) { START(.from = from, .count = count, .root = comm->rank); }
int ncclRecv(float *into, size_t count, int type, int peer, LINK) { START(.from = into, .into = into, .count = count, .kept = count, .root = peer); }

static __thread Event awaited;
static void *readyStream(void **fields) { fields[2] = &awaited; return 0; }
static void *waitOnStream(void **fields) {
  void *ready[] = { (void *)32, 0, fields[2], 0 };
  void *error = real[72](ready);
  if (!error) enqueue(fields[1], (Work){ .readyEvent = ready[3] });
  return error;
}
static void *view(void **fields) {
  Event *event = fields[11];
  while (event && event->work && deliver(event)) usleep(50);
  fields[11] = 0;
  return real[93](fields);
}

void *GetPjrtApi(void) {
  static void *streams[] = { (void *)40, (void *)3, 0, readyStream, waitOnStream };
  if (real) return table;
  Entry *given = ((Entry *(*)(void))dlsym(dlopen(PLUGIN, RTLD_NOW), "GetPjrtApi"))();
  memcpy(table, given, (size_t)given[0]);
  streams[2] = given[1];
  table[1] = (Entry)streams;
  table[5 + 93] = view;
  real = given + 5;
  return table;
}
