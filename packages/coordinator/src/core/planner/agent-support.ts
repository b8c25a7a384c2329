import {
  type Action,
  Capability,
  createMessage,
  type Finding,
  formatMessage,
  type HostId,
  K3S_LAYOUT,
  type K3sConfig,
  type Message,
  type PlannerInput,
  requiredCapability,
} from '@drover/protocol'
import { deniedOptionsIn, itemsOf, stepSettingsOf } from '@drover/protocol/options'
import { finding } from './finding.ts'

/** Builds the finding that a host's Drover agent must be updated before it can do `what`. */
export const agentTooOldFinding = (
  host: { readonly id: HostId; readonly name: string },
  what: Message,
): Finding =>
  finding('fatal', createMessage('finding.agent-too-old', { host: host.name, what: formatMessage(what) }), [
    host.id,
  ])

/** One finding for each action whose host has a Drover agent that would refuse it. */
export const checkAgentCapabilities = (
  { view }: PlannerInput,
  actions: readonly Action[],
): readonly Finding[] =>
  actions.flatMap((action) => {
    const host = view.hosts[action.host]
    if (host === undefined || host.capability >= requiredCapability(action)) return []
    const step = createMessage('agent-too-old.step', { step: action.kind })
    return [agentTooOldFinding({ id: action.host, name: host.name }, step)]
  })

/**
 * True for an option that older Drover agents can't handle. They accept any option name, but limit the size
 * of its value, and mishandle `etcd-s3` and `write-kubeconfig`.
 */
const needsNewerAgent = ([option, value]: readonly [string, K3sConfig[string]]): boolean =>
  itemsOf(value).some((item) => item.length > 512) ||
  (option === 'etcd-s3' && value === true) ||
  (option === 'write-kubeconfig' && value !== K3S_LAYOUT.kubeconfig)

/** One finding for each action with k3s settings that its host's policy or Drover agent would refuse. */
export const checkRefusedSettings = (
  { view }: PlannerInput,
  actions: readonly Action[],
): readonly Finding[] =>
  actions.flatMap((action) => {
    const host = view.hosts[action.host]
    const settings = stepSettingsOf(action)
    if (host === undefined || settings === null) return []
    const denied = deniedOptionsIn(host.own.deniedOptions, settings).join(', ')
    if (denied !== '')
      return [
        finding('fatal', createMessage('finding.option.denied', { host: host.name, denied }), [action.host]),
      ]
    const tooNew =
      host.capability < Capability.anyOption ? Object.entries(settings.config).filter(needsNewerAgent) : []
    return tooNew.map(([option]) =>
      agentTooOldFinding(
        { id: action.host, name: host.name },
        createMessage('agent-too-old.option', { option }),
      ),
    )
  })
