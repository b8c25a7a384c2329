import * as z from 'zod'
import { ClusterClaimSchema } from '../../k3s/claim.ts'
import { Sha256Schema } from '../../base/ids.ts'
import { ExistingK3sSchema } from '../../inventory/existing-k3s.ts'
import { type K3sConfig, K3sConfigSchema, renderK3sConfig } from '../../k3s/config.ts'
import { DROVER_LAYOUT, K3S_LAYOUT, k3sUnitFileOf, uninstallScriptOf } from '../../k3s/paths.ts'
import { type FileOrder, fileOrdersSchema, writtenFilesOf } from '../../k3s/spec-files.ts'
import { K3sVersionSchema } from '../../k3s/version.ts'
import { createMessage } from '../../messages/format-message.ts'
import { sealedSecretNames, SecretRevisionsSchema } from '../../secrets/references.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLAIM } from '../examples.ts'

type Settings = {
  readonly config: K3sConfig
  readonly kept: K3sConfig
  readonly files?: readonly FileOrder[] | undefined
}

const configAfter = ({ config, kept, files }: Settings) => ({
  text: renderK3sConfig(config),
  overridden: {},
  ...(Object.keys(kept).length === 0
    ? {}
    : {
        kept: Object.fromEntries(
          Object.entries(kept).map(([key, value]) => [key, [value].flat().map(String)]),
        ),
      }),
  ...(files === undefined ? {} : { files: writtenFilesOf(files) }),
})

/** Adopts a running k3s by moving its settings into Drover's files, without restarting it. */
export const k3sAdoptStep = defineStep({
  kind: 'k3s.adopt',
  summary:
    "Takes over a k3s that someone else installed: moves its settings from its service, environment and config files to Drover's files, and leaves it running.",
  params: () =>
    z.strictObject({
      role: z.enum(['server', 'agent']),
      claim: ClusterClaimSchema,
      config: K3sConfigSchema.describe('what the spec gives the host'),
      kept: K3sConfigSchema.describe("what k3s runs with beside that, in a file of the host's own"),
      running: ExistingK3sSchema.shape.flags
        .optional()
        .describe('the settings that the plan compared; the step stops if k3s runs with others'),
      version: K3sVersionSchema,
      sha256: Sha256Schema.describe('of the binary that is there'),
      datastore: z.enum(['sqlite', 'etcd']).describe('of the cluster'),
      tells: z
        .boolean()
        .describe("true for the first server, which sends the coordinator the cluster's tokens, encrypted"),
      files: fileOrdersSchema()
        .readonly()
        .optional()
        .describe("the spec's files that the host has already, and the drop-in with the secret options"),
      reports: SecretRevisionsSchema.optional().describe(
        'the named secrets whose values the host takes from its files and sends, encrypted',
      ),
      secrets: SecretRevisionsSchema.optional().describe('the named secrets that the order carries'),
      ca: Sha256Schema.optional().describe(
        "the cluster's CA, which its tokens name; only in the order, where a server has told it",
      ),
    }),
  result: () =>
    z.strictObject({
      changed: z.array(z.string()),
      sealed: z
        .string()
        .max(60_000)
        .optional()
        .describe("the cluster's tokens, base64url, encrypted for answerTo"),
      sealedSecrets: z.string().max(60_000).optional().describe('the values of the named secrets, likewise'),
    }),
  class: () => 'prepare',
  // The `server` URL may differ from the approved plan, because it depends on which servers are etcd voters
  // when the step runs.
  approvalIdentity: ({ config: { server: _url, ...config }, ...params }, host) => [host, params, config],
  describe: ({ role, claim }) => createMessage('step.k3s.adopt', { role, cluster: claim.cluster }),
  touches: ({ role, kept }) => [
    ...(role === 'server'
      ? [{ what: 'file' as const, name: K3S_LAYOUT.serverToken, how: 'made' as const }]
      : []),
    { what: 'file', name: K3S_LAYOUT.agentToken, how: 'made' },
    { what: 'file', name: K3S_LAYOUT.dropIn, how: 'made' },
    ...(Object.keys(kept).length > 0
      ? [{ what: 'file' as const, name: K3S_LAYOUT.adopted, how: 'made' as const }]
      : []),
    { what: 'file', name: K3S_LAYOUT.configFile, how: 'removed' },
    { what: 'unit', name: k3sUnitFileOf(role), how: 'changed' },
    { what: 'file', name: `${k3sUnitFileOf(role)}.env`, how: 'changed' },
    { what: 'file', name: K3S_LAYOUT.killall, how: 'changed' },
    { what: 'file', name: uninstallScriptOf(role), how: 'changed' },
    { what: 'file', name: DROVER_LAYOUT.claim, how: 'made' },
  ],
  effect: (_view, host, params) => {
    const { role, claim, version, sha256, datastore } = params
    const isMember = role === 'server' && datastore === 'etcd'
    return {
      hosts: {
        [host]: {
          binary: { version, sha256 },
          config: configAfter(params),
          claim,
          pinned: true,
          given: [],
          k3s: {
            role,
            state: 'active',
            wasActive: true,
            current: true,
            incarnation: claim.incarnation,
            runs: version,
            ...(role === 'server' ? { datastore } : { shared: 0 }),
          },
          ...(isMember ? { etcd: 'voter' as const, listed: 'voter' as const } : {}),
        },
      },
      ...(role === 'server' ? { cluster: { api: 'up' as const } } : {}),
    }
  },
  secrets: ({ role, tells, secrets }) => {
    const tokens = role === 'server' ? ['server-token', 'agent-token'] : ['agent-token']
    return [...(tells ? [] : tokens), ...sealedSecretNames(secrets)]
  },
  undo: 'undoes',
  example: {
    role: 'server',
    claim: EXAMPLE_CLAIM,
    config: { 'node-name': 'one', 'node-ip': '10.0.0.11', disable: ['traefik'] },
    kept: { 'write-kubeconfig-mode': '0644' },
    version: 'v1.36.2+k3s1',
    sha256: 'a'.repeat(64),
    datastore: 'sqlite',
    tells: true,
  },
})
