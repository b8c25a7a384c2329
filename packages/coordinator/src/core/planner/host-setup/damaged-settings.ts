// Drover 0.1.0 wrote wrong values to 60-adopted.yaml on some hosts that it adopted. A person corrects them.
import {
  type Action,
  createMessage,
  type Finding,
  type HostView,
  type Message,
  type PlannerInput,
} from '@drover/protocol'
import { finding } from '../finding.ts'

type Host = Pick<HostView, 'name' | 'own'>

const damagedKeysOf = ({ own: { config } }: Host): readonly string[] => [
  ...(config?.repairable ?? []),
  ...(config?.damaged ?? []),
]

/** A missing `node-ip` doesn't count, because the spec can supply it. */
export const hasWrongValues = (host: Host): boolean => damagedKeysOf(host).some((key) => key !== 'node-ip')

export const damagedSettingsMessages = (host: Host): readonly Message[] => {
  const options = damagedKeysOf(host).join(', ')
  return options === '' ? [] : [createMessage('finding.settings-damaged', { host: host.name, options })]
}

/** Refuses to stop a k3s that wouldn't come up again. */
export const checkDamagedStarts = ({ view }: PlannerInput, actions: readonly Action[]): readonly Finding[] =>
  actions.flatMap(({ kind, host: id }) => {
    const host = view.hosts[id]
    return ['k3s.start', 'k3s.restore'].includes(kind) && host !== undefined && hasWrongValues(host)
      ? damagedSettingsMessages(host).map((message) => finding('fatal', message, [id]))
      : []
  })
