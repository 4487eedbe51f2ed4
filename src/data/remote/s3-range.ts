import { type ObjectRef, s3Variables, takeS3Variables } from '../files/file-refs.ts'
import { S3Place } from './s3.ts'
import { s3Client } from './s3-client.ts'

/** A thread has one client for all objects, because thousands of parts would otherwise use up the ports of its host. */
let shared: { readonly settings: string; readonly client: ReturnType<typeof s3Client> } | undefined
let lastPath: string | undefined

/** Reads the bytes `[start, end)` of an object. @throws {DataError} if it has changed since it was listed */
export async function s3Range(object: ObjectRef, start: number, end: number, signal: AbortSignal | undefined): Promise<Uint8Array> {
  // A thread may serve several jobs, whose settings differ.
  if (object.path !== lastPath) await takeS3Variables()
  lastPath = object.path
  const settings = JSON.stringify(s3Variables())
  if (shared?.settings !== settings) shared = { settings, client: s3Client(undefined, { isKnown: true }) }
  const { bucket, key } = object
  return await new S3Place(`s3://${bucket}/${key}`, await shared.client, bucket, key, signal).range(object, start, end)
}
