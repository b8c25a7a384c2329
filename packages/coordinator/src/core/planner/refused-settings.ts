import {
  type Action,
  Capability,
  createMessage,
  type Finding,
  K3S_LAYOUT,
  type K3sConfig,
  type PlannerInput,
} from '@drover/protocol'
import { deniedOptionsIn, itemsOf, stepSettingsOf } from '@drover/protocol/options'
import { agentTooOldFinding } from './agent-too-old.ts'
import { finding } from './finding.ts'

/** Earlier Drover agents accept any option, but limit its size, and mishandle the two that are named here. */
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
    const [host, settings] = [view.hosts[action.host], stepSettingsOf(action)]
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
