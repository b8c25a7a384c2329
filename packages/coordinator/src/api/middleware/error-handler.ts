import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { DroverError, type ErrorCode, ERRORS, type FieldError, type Problem } from '@drover/protocol'
import type { Log } from '../../system/log.ts'
import { isDiskFault } from '../../store/is-disk-fault.ts'
import { RateLimitError } from './limits.ts'
import { remedyFor } from '../responses/remedy.ts'

/** An error that lists the validation faults of a spec. */
export class SpecValidationError extends DroverError {
  readonly faults: readonly FieldError[]
  /** Each entry of `faults` gives the location and reason of one fault. */
  constructor(faults: readonly FieldError[]) {
    super('spec.invalid', `the spec has ${String(faults.length)} ${faults.length === 1 ? 'error' : 'errors'}`)
    this.faults = faults
  }
}

/** Logged when a route responds with an error code that it doesn't declare. */
export const UNDECLARED_ERROR_MESSAGE = "a route responded with an error that it doesn't declare"

/**
 * Converts every error to a Problem response with a code, message and remedy. The response never contains a
 * stack trace or the request's input.
 */
export const useErrorHandler = (app: FastifyInstance, log: Log): void => {
  app.setErrorHandler((error: unknown, request, reply) => {
    const known = error instanceof DroverError ? error : toDroverError(error, request)
    if (ERRORS[known.code].status >= 500) log.error({ requestId: request.id, error }, 'request failed')
    const { errors } = request.routeOptions.config
    if (errors !== undefined && !request.is404 && !errors.includes(known.code))
      log.error(
        { requestId: request.id, code: known.code, route: request.routeOptions.url ?? '' },
        UNDECLARED_ERROR_MESSAGE,
      )
    return sendProblem(request, reply, known)
  })
}

const sendProblem = (request: FastifyRequest, reply: FastifyReply, error: DroverError): FastifyReply => {
  const body: Problem = {
    code: error.code,
    message: error.message,
    remedy: remedyFor(request, error.code),
    requestId: request.id,
    ...(error.subject !== undefined && { subject: error.subject }),
    faults: error instanceof SpecValidationError ? [...error.faults] : [],
  }
  if (error instanceof RateLimitError) reply.header('retry-after', String(error.retryAfter))
  const text = JSON.stringify(body)
  return reply.status(ERRORS[error.code].status).type('application/json').send(text)
}

type Issue = {
  readonly instancePath?: string
  readonly message?: string
  readonly params?: { readonly keys?: readonly string[] }
}

const toDroverError = (error: unknown, request: FastifyRequest): DroverError => {
  const { code, validation } = error as { readonly code?: unknown; readonly validation?: readonly Issue[] }
  if (validation !== undefined)
    return new DroverError('request.invalid', validationMessage(validation[0] ?? {}))
  if (code === 'FST_ERR_CTP_BODY_TOO_LARGE' && request.routeOptions.config.route?.takesSpec === true)
    return new DroverError('request.too-large', 'the spec and its manifests together are larger than 1 MiB')
  const known = isDiskFault(error) ? DISK_FULL : typeof code === 'string' ? FASTIFY_ERRORS[code] : undefined
  if (known !== undefined) return new DroverError(known[0], known[1], { cause: error })
  return new DroverError('internal', 'something went wrong in the coordinator', { cause: error })
}

const MAX_DETAIL_CHARS = 200

const validationMessage = ({ instancePath = '', message = 'invalid', params }: Issue): string => {
  const key = params?.keys?.[0]
  const path = key === undefined ? instancePath : `${instancePath}/${key}`
  return `${path === '' ? 'the body' : path.slice(0, MAX_DETAIL_CHARS)}: ${message.slice(0, MAX_DETAIL_CHARS)}`
}

const DISK_FULL = ['storage.full', "the coordinator can't write to its disk"] as const
const BAD_URL = ['request.invalid', 'this coordinator has no such path'] as const

/** Replacements for Fastify's errors, whose own messages may echo the request. */
const FASTIFY_ERRORS: Readonly<Record<string, readonly [ErrorCode, string]>> = {
  FST_ERR_CTP_INVALID_MEDIA_TYPE: ['request.media', "this route doesn't accept the body's media type"],
  FST_ERR_CTP_BODY_TOO_LARGE: ['request.too-large', 'the body is larger than this route accepts'],
  FST_ERR_CTP_EMPTY_JSON_BODY: ['request.json', 'the body is empty'],
  FST_ERR_CTP_INVALID_CONTENT_LENGTH: ['request.invalid', "the body's length doesn't match Content-Length"],
  FST_ERR_BAD_URL: BAD_URL,
  FST_ERR_MAX_PARAM_LENGTH: BAD_URL,
}
