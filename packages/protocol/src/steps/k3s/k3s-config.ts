import * as z from 'zod'
import { type ClusterClaim, ClusterClaimSchema } from '../../k3s/claim.ts'
import { Sha256Schema } from '../../base/ids.ts'
import { type K3sConfig, K3sConfigSchema, renderK3sConfig, restartRelevantConfig } from '../../k3s/config.ts'
import {
  DROVER_LAYOUT,
  K3S_LAYOUT,
  k3sUnitFileOf,
  MEMORY_KUBELET_FILE,
  SHUTDOWN_KUBELET_FILE,
  uninstallScriptOf,
} from '../../k3s/paths.ts'
import {
  type CredentialGenerations,
  CredentialGenerationsSchema,
  hasCredentialGenerations,
} from '../../k3s/rotation.ts'
import {
  type FileOrder,
  fileOrdersSchema,
  needsRestartForFiles,
  writtenFilesOf,
} from '../../k3s/spec-files.ts'
import { createMessage } from '../../messages/format-message.ts'
import { sealedSecretNames, SecretRevisionsSchema } from '../../secrets/references.ts'
import { defineStep } from '../define-step.ts'
import type { HostView } from '../../facts/view.ts'
import { predictDriftRepaired } from '../../facts/drift.ts'
import { EXAMPLE_CLAIM } from '../examples.ts'

type K3s = NonNullable<HostView['own']['k3s']>
type Params = {
  readonly role: 'server' | 'agent'
  readonly claim: ClusterClaim
  readonly config: K3sConfig
  readonly held?: CredentialGenerations | undefined
  readonly files?: readonly FileOrder[] | undefined
}

/** The start of k3s that follows derives these systemd drop-ins from the kubelet's. */
const DERIVED_FILES = {
  [SHUTDOWN_KUBELET_FILE]: DROVER_LAYOUT.logindFile,
  [MEMORY_KUBELET_FILE]: DROVER_LAYOUT.systemSliceFile,
}

/**
 * Predicts the state of a k3s that is configured but not started. `wasActive` stays true on a host whose k3s
 * was uninstalled by hand.
 */
const notStartedK3s = ({ role, claim: { incarnation } }: Params, host: HostView | undefined): K3s => ({
  role,
  state: 'stopped',
  wasActive: host?.own.drift.datastore !== undefined,
  current: false,
  incarnation,
  ...(role === 'agent' ? { shared: 0 } : {}),
  certificates: 0,
})

/**
 * Predicts the k3s state after a config change. No restart is needed for changes to the cluster membership
 * record, the `server` URL or the labels.
 */
const k3sAfterConfigChange = (k3s: K3s, host: HostView, { claim, config, held, files }: Params): K3s => {
  const { own } = host
  const isSame =
    own.drift.files === undefined &&
    !needsRestartForFiles(host, files) &&
    restartRelevantConfig(own.config?.text ?? '') === restartRelevantConfig(renderK3sConfig(config))
  return {
    ...k3s,
    current: k3s.current && isSame && hasCredentialGenerations(held, own.config?.held),
    incarnation: claim.incarnation,
  }
}

/**
 * Writes the k3s config drop-in, token files, the spec's files, unit, scripts and the host's cluster
 * membership record, without starting anything.
 */
export const k3sConfigStep = defineStep({
  kind: 'k3s.config',
  summary:
    'Writes the k3s config drop-in, the token files, the files of the spec, the unit, the killall and uninstall scripts as upstream has them, and the claim.',
  params: () =>
    z.strictObject({
      role: z.enum(['server', 'agent']),
      claim: ClusterClaimSchema,
      config: K3sConfigSchema,
      held: CredentialGenerationsSchema.optional().describe(
        'which tokens and keys it gets; absent: the first of each',
      ),
      files: fileOrdersSchema()
        .readonly()
        .optional()
        .describe("the spec's files for this host; others that Drover wrote are removed"),
      secrets: SecretRevisionsSchema.optional().describe(
        'the revision of each named secret that the files refer to',
      ),
      ca: Sha256Schema.optional().describe(
        "the cluster's CA, which its tokens name; only in the order, once a server has reported it",
      ),
    }),
  result: () => z.strictObject({ changed: z.array(z.string()) }),
  class: () => 'prepare',
  // The `server` URL may differ from the approved plan, because it depends on which servers are etcd voters
  // when the step runs.
  approvalIdentity: ({ config: { server: _url, ...config }, ...params }, host) => [host, params, config],
  describe: (params) =>
    createMessage('step.k3s.config', { role: params.role, cluster: params.claim.cluster }),
  touches: (params) => [
    { what: 'file', name: K3S_LAYOUT.dropIn, how: 'made' },
    ...(params.role === 'server'
      ? [{ what: 'file' as const, name: K3S_LAYOUT.serverToken, how: 'made' as const }]
      : []),
    { what: 'file', name: K3S_LAYOUT.agentToken, how: 'made' },
    ...(params.files ?? []).map(({ path }) => ({ what: 'file' as const, name: path, how: 'made' as const })),
    ...Object.entries(DERIVED_FILES)
      .filter(([source]) => params.files?.some(({ path }) => path.endsWith(source)))
      .map(([, name]) => ({ what: 'file' as const, name, how: 'made' as const })),
    { what: 'unit', name: k3sUnitFileOf(params.role), how: 'made' },
    { what: 'file', name: K3S_LAYOUT.killall, how: 'made' },
    { what: 'file', name: uninstallScriptOf(params.role), how: 'made' },
    { what: 'file', name: DROVER_LAYOUT.claim, how: 'made' },
  ],
  effect: (view, host, params) => {
    const seen = view.hosts[host]
    return {
      hosts: {
        [host]: {
          config: {
            text: renderK3sConfig(params.config),
            overridden: {},
            held: params.held ?? {},
            ...(params.files === undefined ? {} : { files: writtenFilesOf(params.files) }),
          },
          claim: params.claim,
          pinned: true,
          k3s: seen?.own.k3s ? k3sAfterConfigChange(seen.own.k3s, seen, params) : notStartedK3s(params, seen),
          ...predictDriftRepaired(seen, params.role === 'agent' ? ['files', 'datastore'] : ['files']),
        },
      },
    }
  },
  secrets: ({ role, secrets }) => [
    ...(role === 'server' ? ['server-token'] : []),
    'agent-token',
    ...sealedSecretNames(secrets),
  ],
  undo: 'undoes',
  example: {
    role: 'server',
    claim: EXAMPLE_CLAIM,
    config: { 'node-name': 'one', 'node-ip': '10.0.0.11', disable: ['traefik'] },
  },
})
