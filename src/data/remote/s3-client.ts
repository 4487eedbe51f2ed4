/** The usual `AWS_…` variables and files supply the keys and the endpoint. */
import { setTimeout as pause } from 'node:timers/promises'
import type { S3, S3ClientConfig } from '@aws-sdk/client-s3'
import { loadS3 } from '../../base/memory/optional-packages.ts'

const timeouts = { connectionTimeout: 30_000, socketTimeout: 30_000 }

/** @param isKnown - Whether the store has answered another client */
export async function s3Client(signal: AbortSignal | undefined, { isKnown = false } = {}): Promise<S3> {
  const { S3 } = await loadS3()
  const hasEndpoint = Boolean(process.env['AWS_ENDPOINT_URL_S3'] || process.env['AWS_ENDPOINT_URL'])
  const probe = new S3({})
  const [region, credentials] = await Promise.allSettled([probe.config.region(), probe.config.credentials()])
  const isAnonymous = credentials.status === 'rejected' && /from any providers/.test(String(credentials.reason))
  return new S3({
    region: region.status === 'fulfilled' ? region.value : process.env['AWS_DEFAULT_REGION'] || 'us-east-1',
    followRegionRedirects: true,
    requestHandler: timeouts,
    retryStrategy: patientRetries(signal, isKnown),
    // Many other stores reject the checksums that the SDK adds by default.
    ...(hasEndpoint && { forcePathStyle: true, requestChecksumCalculation: 'WHEN_REQUIRED' }),
    // A public bucket can be read without keys.
    ...(isAnonymous && { credentials: { accessKeyId: '', secretAccessKey: '' }, signer: { sign: (plain) => Promise.resolve(plain) } }),
  })
}

/** The status of the store's answer for an error of the SDK, or 0 without an answer. */
export const statusOf = (error: unknown): number => (error as { $metadata?: { httpStatusCode?: number } }).$metadata?.httpStatusCode ?? 0

/** With these attempts, the waits add up to half a minute. */
export const mostAttempts = (): number => Number(process.env['AWS_MAX_ATTEMPTS']) || 8

/** The strategy of the SDK gives up within a second, and stops retrying altogether during a longer outage. */
function patientRetries(signal: AbortSignal | undefined, isKnown: boolean): NonNullable<S3ClientConfig['retryStrategy']> {
  const tokenFor = (retries: number) => ({ getRetryCount: () => retries, getRetryDelay: () => 0 })
  let hasAnswered = isKnown
  return {
    acquireInitialRetryToken: () => Promise.resolve(tokenFor(0)),
    async refreshRetryTokenForRetry(token, { error, errorType }) {
      const failures = token.getRetryCount() + 1
      hasAnswered ||= statusOf(error ?? {}) > 0
      // A store that has never answered probably has another address.
      const most = hasAnswered ? mostAttempts() : Math.min(3, mostAttempts())
      if (failures >= most || !['TRANSIENT', 'THROTTLING'].includes(errorType)) throw new Error('the request is not repeated')
      await pause(Math.min(125 * 2 ** failures, 16_000), undefined, { signal })
      return tokenFor(failures)
    },
    recordSuccess() {
      hasAnswered = true
    },
  }
}
