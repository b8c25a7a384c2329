import * as z from 'zod'
import { tlsPinSchema } from '@drover/protocol/wire'
import { parsePublicKey, toVerifyKey, type VerifyKey } from '@drover/protocol/node'
import { readJsonFile, StateFileError } from './resident/state/state-file.ts'

const ConfigFileSchema = z.strictObject({
  urls: z
    .array(
      z
        .string()
        .max(256)
        .regex(/^https:\/\/[^\s/?#@]+$/, 'must be like https://coordinator.example:8443'),
    )
    .min(1)
    .max(16),
  key: z.string().max(128),
  pin: tlsPinSchema,
  releaseBase: z
    .string()
    .max(512)
    .regex(/^https?:\/\/[^\s]+$/)
    .optional()
    .describe('where steps find k3s releases; they read this themselves'),
})

/** Settings written at install time: the coordinator's URLs, its public key and its certificate pin. */
export type AgentConfig = {
  readonly urls: readonly string[]
  readonly coordinator: VerifyKey
  readonly pin: string
}

/**
 * Reads /etc/drover/agent.json. Throws StateFileError if the file is invalid or unsafe. The agent never
 * rewrites it.
 */
export const readAgentConfig = (path: string): AgentConfig => {
  const { urls, key, pin } = readJsonFile(path, ConfigFileSchema, { maxBytes: 16_384, secret: false })
  const raw = parsePublicKey(key)
  const coordinator = raw === null ? null : toVerifyKey(raw)
  if (coordinator === null) throw new StateFileError(path, "key: isn't a coordinator's public key (drvk1_…)")
  return { urls, coordinator, pin }
}
