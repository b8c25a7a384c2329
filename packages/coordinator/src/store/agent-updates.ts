import * as z from 'zod'
import type { HostId } from '@drover/protocol'
import { keyRotationsSchema, signedReleaseSchema } from '@drover/protocol/agent-update'
import type { Db } from './db.ts'
import { readSetting, type Setting } from './settings.ts'

const SettingsSchema = z.object({
  /** The public release key that join commands pin. */
  key: z.string().nullable().default(null),
  rotations: keyRotationsSchema().default([]),
  signed: signedReleaseSchema().nullable().default(null),
  policy: z.enum(['manual', 'auto']).default('manual'),
  /** The last rollout since that signature. */
  rollout: z.string().nullable().default(null),
})
export type StoredAgentUpdates = z.infer<typeof SettingsSchema>

export const readAgentUpdates = async (db: Db): Promise<StoredAgentUpdates> =>
  SettingsSchema.parse((await readSetting(db, 'agent-updates')) ?? {})

export const agentUpdatesRow = (value: StoredAgentUpdates): Setting => ({ key: 'agent-updates', value })

const AttemptSchema = z.object({
  release: z.string(),
  order: z.string(),
  /** The rollout, and the attempt of its item. */
  turn: z.string(),
})
/** The last update that a host was sent. It outlives the order, so that a failed one is never repeated. */
export type UpdateAttempt = z.infer<typeof AttemptSchema>

const ATTEMPT_PREFIX = 'agent-update/'
const KEYS_PER_QUERY = 500

export const updateAttemptRow = (host: HostId, value: UpdateAttempt): Setting => ({
  key: `${ATTEMPT_PREFIX}${host}`,
  value,
})

export const readUpdateAttempts = async (
  db: Db,
  hosts: readonly HostId[],
): Promise<ReadonlyMap<string, UpdateAttempt>> => {
  const attempts = new Map<string, UpdateAttempt>()
  for (let at = 0; at < hosts.length; at += KEYS_PER_QUERY) {
    const keys = hosts.slice(at, at + KEYS_PER_QUERY).map((host) => `${ATTEMPT_PREFIX}${host}`)
    const rows = await db.selectFrom('setting').select(['key', 'value']).where('key', 'in', keys).execute()
    for (const { key, value } of rows)
      attempts.set(key.slice(ATTEMPT_PREFIX.length), AttemptSchema.parse(JSON.parse(value)))
  }
  return attempts
}
