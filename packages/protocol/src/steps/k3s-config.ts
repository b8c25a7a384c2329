import * as z from 'zod'
import { Capability } from '../capability.ts'
import { type Claim, ClaimSchema } from '../claim.ts'
import { ClusterNameSchema, HostIdSchema, Sha256Schema } from '../ids.ts'
import { type K3sConfig, K3sConfigSchema, renderConfig, restartText, startText } from '../k3s/config.ts'
import { DROVER, K3S, uninstallOf, unitFileOf } from '../k3s/paths.ts'
import { type Held, HeldSchema, isHeld } from '../rotation.ts'
import { say } from '../say/render.ts'
import { defineStep } from '../step.ts'
import type { HostView } from '../view.ts'

const exampleClaim: Claim = {
  cluster: ClusterNameSchema.parse('home'),
  incarnation: 1,
  seed: HostIdSchema.parse('h-aaaaaaaaaaaaaaaa'),
}

type K3s = NonNullable<HostView['own']['k3s']>
type Params = {
  readonly role: 'server' | 'agent'
  readonly claim: Claim
  readonly config: K3sConfig
  readonly held?: Held | undefined
}

const notYet = ({ role, claim: { incarnation } }: Params): K3s => ({
  role,
  state: 'stopped',
  wasActive: false,
  current: false,
  incarnation,
  ...(role === 'agent' ? { shared: 0 } : {}),
  certificates: 0,
})

/**
 * Predicts the k3s state after a config change. A new claim, join server or set of labels doesn't require a
 * restart.
 */
const stillAs = (k3s: K3s, { own, capability }: HostView, { claim, config, held }: Params): K3s => {
  const counts = capability >= Capability.nodeLabels ? restartText : startText
  const isSame = counts(own.config?.text ?? '') === counts(renderConfig(config))
  return {
    ...k3s,
    current: k3s.current && isSame && isHeld(held, own.config?.held),
    incarnation: claim.incarnation,
  }
}

/** Writes the k3s config drop-in, token files, unit, scripts and claim, without starting anything. */
export const k3sConfig = defineStep({
  kind: 'k3s.config',
  summary:
    'Writes the k3s config drop-in, the token files, the unit, the killall and uninstall scripts as upstream has them, and the claim.',
  params: () =>
    z.strictObject({
      role: z.enum(['server', 'agent']),
      claim: ClaimSchema,
      config: K3sConfigSchema,
      held: HeldSchema.optional().describe('which tokens and keys it gets; absent: the first of each'),
      ca: Sha256Schema.optional().describe(
        "the cluster's CA, which its tokens name; only in the order, where a server has told it",
      ),
    }),
  result: () => z.strictObject({ changed: z.array(z.string()) }),
  class: () => 'prepare',
  consent: 'allow',
  describe: (params) => say('step.k3s.config', { role: params.role, cluster: params.claim.cluster }),
  touches: (params) => [
    { what: 'file', name: K3S.dropIn, how: 'made' },
    ...(params.role === 'server'
      ? [{ what: 'file' as const, name: K3S.serverToken, how: 'made' as const }]
      : []),
    { what: 'file', name: K3S.agentToken, how: 'made' },
    { what: 'unit', name: unitFileOf(params.role), how: 'made' },
    { what: 'file', name: K3S.killall, how: 'made' },
    { what: 'file', name: uninstallOf(params.role), how: 'made' },
    { what: 'file', name: DROVER.claim, how: 'made' },
  ],
  effect: (view, host, params) => {
    const seen = view.hosts[host]
    return {
      hosts: {
        [host]: {
          config: { text: renderConfig(params.config), overridden: {}, held: params.held ?? {} },
          claim: params.claim,
          pinned: true,
          k3s: seen?.own.k3s ? stillAs(seen.own.k3s, seen, params) : notYet(params),
        },
      },
    }
  },
  secrets: (params) => (params.role === 'server' ? ['server-token', 'agent-token'] : ['agent-token']),
  timeout: 60_000,
  undo: 'undoes',
  example: {
    role: 'server',
    claim: exampleClaim,
    config: { 'node-name': 'one', 'node-ip': '10.0.0.11', disable: ['traefik'] },
  },
})
