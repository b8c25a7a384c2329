import type { IncomingHttpHeaders } from 'node:http'
import { DroverError, errorMessageOf, PORTAL_HINT } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import { textOf } from './xml.ts'
import { TargetDownError, TargetWideError } from '../target-store.ts'

export type S3Response = {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly text: string
}

type RequestContext = {
  readonly host: string
  readonly bucket: string
  readonly region: string
  readonly now: number
  /** What was tried, such as `list the bucket`. */
  readonly action: string
  readonly isWrite: boolean
  /** Values to remove from the server's message. */
  readonly secrets: readonly string[]
}

/** HTTP's "Network Authentication Required". A web page sent with status 200 is treated as this status too. */
export const PORTAL_STATUS = 511

const MAX_SKEW_MS = 600_000
const WRONG_CREDENTIALS =
  /^(?:InvalidAccessKeyId|SignatureDoesNotMatch|ExpiredToken|InvalidToken|Unauthorized)$/
const LIMIT_PATTERN = /quota|StorageFull|InsufficientStorage|no space left|cap exceeded/i
const TRAFFIC_PATTERN = /bandwidth|traffic|transaction|egress|ingress/i
const TRANSIENT_ERROR_CODES = /^(?:RequestTimeout|SlowDown|InternalError|BadDigest|IncompleteBody)$/

export const errorCodeOf = ({ text }: S3Response): string => textOf(text, 'Code')

const codeAndMessageOf = ({ text }: S3Response): string =>
  `${textOf(text, 'Code')} ${textOf(text, 'Message')}`

/** Whether the account has used up its storage, or its allowance of traffic or requests. */
const isOverLimit = (response: S3Response): boolean =>
  response.status === 507 || LIMIT_PATTERN.test(codeAndMessageOf(response))

/** Whether the same request may succeed if it is sent again. */
export const isTransient = (response: S3Response): boolean => {
  const { status } = response
  if (status === 501 || isOverLimit(response)) return false
  return status >= 500 || status === 429 || TRANSIENT_ERROR_CODES.test(errorCodeOf(response))
}

const quote = (response: S3Response, secrets: readonly string[]): string =>
  secrets
    .reduce(
      (text, secret) => text.replaceAll(secret, '[secret]'),
      `${String(response.status)} ${errorCodeOf(response)} ${textOf(response.text, 'Message')}`,
    )
    .replaceAll(/[^\x21-\x7e]+/g, ' ')
    .slice(0, 200)
    .trim()

const clockFault = (response: S3Response, { host, now }: RequestContext): string | null => {
  const skew = Math.abs(Date.parse(response.headers.date ?? '') - now)
  const isSkewed = skew > MAX_SKEW_MS && [400, 403].includes(response.status)
  if (!isSkewed && errorCodeOf(response) !== 'RequestTimeTooSkewed') return null
  const amount = isSkewed ? `by ${formatDuration(skew)}` : 'too much'
  return `the clocks of ${host} and the coordinator's machine differ ${amount}: on the one that is wrong, run sudo timedatectl set-ntp true`
}

const bucketFault = (response: S3Response, { host, bucket, region }: RequestContext): string | null => {
  const actual = String(response.headers['x-amz-bucket-region'] ?? textOf(response.text, 'Region'))
  if (/^[\w-]{1,64}$/.test(actual) && actual !== region && response.status !== 403)
    return `the bucket ${bucket} is in the region ${actual}, not ${region}: use --region ${actual}`
  if (/Redirect|Region|AuthorizationHeaderMalformed/.test(errorCodeOf(response)))
    return `${host} doesn't serve the bucket ${bucket} in the region ${region}: correct --region or --endpoint`
  if (errorCodeOf(response) === 'NoSuchBucket')
    return `there is no bucket ${bucket} at ${host}: create it, or correct its name`
  return null
}

/** Only a refused write can mean that the bucket is full. Nobody must delete backups in order to read one. */
const limitFault = (response: S3Response, about: RequestContext): string | null => {
  if (!isOverLimit(response)) return null
  const { host, bucket, action, isWrite, secrets } = about
  const answer = quote(response, secrets)
  return isWrite && !TRAFFIC_PATTERN.test(codeAndMessageOf(response))
    ? `the bucket ${bucket} at ${host} is full (${answer}): free space, or raise its quota`
    : `${host} refuses to ${action}, because the account has reached a limit (${answer}): raise that limit at the provider, or try again once it has been reset`
}

/**
 * Whether a response comes from a captive portal. Unlike a portal's redirects, S3's redirects have an error
 * code.
 */
const isFromPortal = (response: S3Response): boolean =>
  response.status === PORTAL_STATUS ||
  (response.headers.location !== undefined && errorCodeOf(response) === '')

const transientError = (response: S3Response, { host, action, secrets }: RequestContext): DroverError => {
  const message = `${host} keeps failing to ${action} (${quote(response, secrets)})`
  return response.status === 429 || errorCodeOf(response) === 'SlowDown'
    ? new TargetWideError('target.unreachable', `${message}: it limits requests, so try again later`)
    : new DroverError('target.unreachable', message)
}

/** Names the cause of an S3 error response. */
export const s3ErrorOf = (response: S3Response, about: RequestContext): DroverError =>
  isFromPortal(response)
    ? new TargetDownError(
        `${about.host} answers with a web page or a redirect: check that --endpoint is the address of the S3 API. Otherwise, ${PORTAL_HINT}`,
      )
    : refusalOf(response, about)

const refusalOf = (response: S3Response, about: RequestContext): DroverError => {
  const { host, action, secrets } = about
  const code = errorCodeOf(response)
  const answer = quote(response, secrets)
  const fault = clockFault(response, about) ?? bucketFault(response, about) ?? limitFault(response, about)
  if (fault !== null) return new TargetWideError('target.unusable', fault)
  if (code === 'InvalidObjectState')
    return new DroverError('target.unusable', `${host} has archived the object: restore it there (${answer})`)
  if (WRONG_CREDENTIALS.test(code) || response.status === 401)
    return new TargetWideError(
      'target.denied',
      `the credentials for ${host} are wrong or have expired (${answer})`,
    )
  if (response.status === 403)
    return new DroverError(
      'target.denied',
      `the credentials for ${host} aren't allowed to ${action} (${answer})`,
    )
  if (isTransient(response)) return transientError(response, about)
  const hint = code === '' ? ': check that --endpoint is the address of the S3 API' : ''
  return new DroverError('target.unusable', `${host} refuses to ${action} (${answer})${hint}`)
}

/** Names the cause of a request that got no complete response. */
export const connectionErrorOf = (error: unknown, host: string): DroverError => {
  const { code = '', message, name, cause } = error as NodeJS.ErrnoException
  const unreachable = (reason: string): DroverError =>
    new TargetDownError(`${host} can't be reached: ${reason}`)
  if (name === 'AbortError' || name === 'TimeoutError') return unreachable('it is too slow to respond')
  if (/CERT|UNABLE_TO_VERIFY/.test(code))
    return unreachable(
      `its certificate isn't trusted (${cause instanceof Error ? cause.message : message}); for a private CA, use --ca-file FILE`,
    )
  if (message.includes('wrong version number'))
    return unreachable(`it doesn't speak HTTPS; to send requests without TLS, use --endpoint http://${host}`)
  return unreachable(errorMessageOf(error).slice(0, 200))
}
