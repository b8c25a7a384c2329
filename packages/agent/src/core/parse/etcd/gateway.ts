import * as z from 'zod'
import { parseJsonAs } from '../json.ts'
import { truncateText } from '../truncate-text.ts'

/**
 * A 64-bit etcd ID as a decimal string. A JSON number is rejected, because parsing would already have rounded
 * it.
 */
export const EtcdIdSchema = z.lazy(() => z.string().regex(/^(?:0|[1-9][0-9]{0,19})$/))

/** A 64-bit number from etcd's gRPC gateway, limited to safe integers. The gateway omits it when it is zero. */
export const EtcdNumberSchema = z.lazy(() => EtcdIdSchema.default('0').transform(Number).pipe(z.int()))

const ErrorResponseSchema = z.lazy(() => z.object({ message: z.string() }))

/**
 * Returns the message of an etcd error response, or the raw response if it has another format, truncated to
 * 200 characters.
 */
export const etcdErrorMessage = (text: string): string =>
  truncateText((parseJsonAs(ErrorResponseSchema, text)?.message ?? text).trim(), 200)

const HealthSchema = z.lazy(() => z.object({ health: z.literal('true') }))

/** Returns true if an etcd /health response reports a healthy member. */
export const parseEtcdHealth = (text: string): boolean => parseJsonAs(HealthSchema, text) !== null
