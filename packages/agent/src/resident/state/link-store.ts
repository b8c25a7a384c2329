import { existsSync, rmSync } from 'node:fs'
import * as z from 'zod'
import { type SignedEnrolment, signedEnrolmentSchema } from '@drover/protocol/wire'
import { parseToken, type TokenParts, verifyEnrolment, writeFileDurably } from '@drover/protocol/node'
import type { AcceptedEnrolment, LinkStore } from '../../link/index.ts'
import type { CoordinatorSigningKeys } from '../../runner/accept-order.ts'
import {
  isQuarantined,
  readJsonFile,
  readOrQuarantine,
  readTrustedFile,
  StateFileError,
} from './state-file.ts'

const StoredSchema = z.strictObject({
  nodeId: z.string().max(64),
  enrolment: signedEnrolmentSchema,
  endpoints: z.array(z.string().max(256)).max(16),
  epoch: z.int().min(0),
})
type StoredLink = z.infer<typeof StoredSchema>

/**
 * Paths of the enrolment record and the join token, the coordinator keys that may have signed the record, and
 * a logger.
 */
export type EnrolmentStoreOptions = {
  readonly log?: (line: string) => void
  readonly record: string
  readonly token: string
  readonly coordinator: CoordinatorSigningKeys
}

/**
 * The connection state on disk, plus the highest coordinator start counter (epoch) seen and whether this host
 * is enrolled.
 */
export type EnrolmentStore = LinkStore & { readonly epoch: () => number; readonly isEnrolled: () => boolean }

/**
 * Opens the store for what the coordinator sends when it accepts a connection: the enrolment record, its URLs
 * and its start counter (epoch). They are written atomically to one file, and the join token is then deleted.
 * A corrupt record is requested again. Throws StateFileError on open if the record belongs to another
 * coordinator or the token is invalid.
 */
export const openEnrolmentStore = (options: EnrolmentStoreOptions): EnrolmentStore => {
  let stored = readStored(options)
  let token = stored === null ? readToken(options.token) : null
  return {
    entry: async () => {
      if (stored !== null) return { mode: 'resume', enrolment: stored.enrolment }
      if (token !== null) return { mode: 'enrol', token }
      // If the enrolment record was corrupt, reconnect with the host's key alone. The coordinator then signs
      // a new record.
      return isQuarantined(options.record) ? { mode: 'resume', enrolment: null } : null
    },
    endpoints: async () => stored?.endpoints ?? [],
    accepted: async (accepted) => {
      const next = storedOf(accepted, stored)
      if (JSON.stringify(next) !== JSON.stringify(stored))
        writeFileDurably(options.record, `${JSON.stringify(next)}\n`, 0o600)
      stored = next
      token = null
      rmSync(options.token, { force: true })
    },
    epoch: () => stored?.epoch ?? 0,
    isEnrolled: () => stored !== null,
  }
}

const storedOf = (accepted: AcceptedEnrolment, before: StoredLink | null): StoredLink => ({
  nodeId: accepted.nodeId,
  enrolment: accepted.enrolment,
  endpoints: [...(accepted.endpoints.length > 0 ? accepted.endpoints : (before?.endpoints ?? []))],
  epoch: Math.max(accepted.epoch, before?.epoch ?? 0),
})

/**
 * A record signed by an unknown key belongs to another coordinator. It is ignored if there is a join token,
 * and rejected otherwise.
 */
const readStored = (options: EnrolmentStoreOptions): StoredLink | null => {
  const read = (): StoredLink =>
    readJsonFile(options.record, StoredSchema, { maxBytes: 16_384, secret: false })
  const instead = 'the coordinator will issue a new one'
  const stored = readOrQuarantine(options.record, read, { log: options.log ?? (() => undefined), instead })
  if (stored === null) return null
  if (isSignedByAny(stored.enrolment, options.coordinator)) return stored
  if (existsSync(options.token)) return null
  throw new StateFileError(
    options.record,
    'is signed by another coordinator than the one in agent.json; install again with a new join command',
  )
}

const isSignedByAny = (enrolment: SignedEnrolment, keys: CoordinatorSigningKeys): boolean =>
  ('publicKey' in keys ? [keys] : keys).some((key) => verifyEnrolment(enrolment, key) !== null)

const readToken = (path: string): TokenParts | null => {
  if (!existsSync(path)) return null
  const read = parseToken('join', readTrustedFile(path, { maxBytes: 4_096, secret: true }))
  if (!read.ok)
    throw new StateFileError(
      path,
      `isn't a join token (${read.fault}); install again with a new join command`,
    )
  return read.token
}
