import * as z from 'zod'
import { Sha256Schema } from '../base/ids.ts'

const name = z.string().min(1).max(253)

/**
 * A running k3s that Drover did not install, with the startup settings that k3s recorded on its Node. Tokens
 * and other secrets are omitted.
 */
export const ExistingK3sSchema = z.strictObject({
  role: z.enum(['server', 'agent']),
  version: z.string().max(64),
  sha256: Sha256Schema.describe('of its binary'),
  datastore: z
    .enum(['sqlite', 'etcd', 'external'])
    .optional()
    .describe('of a server, where it keeps its objects'),
  ca: Sha256Schema.describe("the fingerprint of the root of its cluster's CA"),
  node: name.describe('the name of its Node'),
  ip: z.string().max(64).describe('the internal address of its Node'),
  secondIp: z.string().max(64).optional().describe('the internal address of the other family, if it has one'),
  dualStack: z.boolean().optional().describe('whether its pods have both families; absent: unknown'),
  flags: z
    .record(z.string().max(64), z.array(z.string().max(512)).max(64))
    .describe('what it was started with, by flag: from its command, its environment and its config files'),
  nodes: z
    .array(name)
    .max(5000)
    .optional()
    .describe("of a server, all Nodes of its cluster; absent: its API didn't tell"),
  pending: z
    .array(z.string().max(64))
    .max(64)
    .optional()
    .describe('settings of its config files that it does not run with; absent: none'),
  unreadEdits: z
    .array(z.string().max(64))
    .max(64)
    .optional()
    .describe('settings that were added, changed or removed since it started; absent: none'),
  serviceLosses: z
    .array(z.string().max(64))
    .max(64)
    .optional()
    .describe("directives and variables of its service that Drover's unit doesn't have; absent: none"),
  serviceOverrides: z
    .record(z.string(), z.string())
    .optional()
    .describe(
      "what in its service would override Drover's config file, to the file that sets it; absent: nothing",
    ),
  exposed: z
    .array(z.string().max(200))
    .max(8)
    .optional()
    .describe('files with a token of it that every user of the host can read; absent: none'),
  files: z
    .array(
      z.strictObject({
        path: z.string().max(512),
        option: z.string().max(512).describe('the setting that names it, or `registries` or `drop-in`'),
        content: z
          .string()
          .optional()
          .describe("with references in place of secrets; absent: it can't go into a spec"),
      }),
    )
    .max(32)
    .optional()
    .describe('the files that it reads beside its settings; absent: its Drover agent is too old to tell'),
  secrets: z
    .array(z.string().max(64))
    .max(256)
    .optional()
    .describe('the names of the secrets in its files and settings, whose values the host can send encrypted'),
  managers: z.array(z.string().max(200)).max(16).describe('what else changes this k3s'),
})
export type ExistingK3s = z.infer<typeof ExistingK3sSchema>
