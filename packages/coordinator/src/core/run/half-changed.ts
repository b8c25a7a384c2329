import type { HostId, Run } from '@drover/protocol'

/** The steps that can keep a host from coming back, with what people call them. */
const RISKY_STEPS: Readonly<Record<string, string>> = {
  'host.reboot': 'reboot',
  'packages.upgrade': 'OS update',
  'k3s.start': 'restart',
  'k3s.rotate': 'restart',
  'k3s.to-etcd': 'restart',
}

/** Returns the hosts that haven't reported how a run's last such step has ended, with that step's name. */
export const unansweredChangesOf = ({ attempts }: Pick<Run, 'attempts'>): ReadonlyMap<HostId, string> => {
  const changes = new Map<HostId, string>()
  for (const [key, { done, failed }] of Object.entries(attempts)) {
    const [kind = '', host] = key.split(/[@#]/, 2)
    const change = RISKY_STEPS[kind]
    if (change === undefined) continue
    if (done + failed === 0) changes.set(host as HostId, change)
    else changes.delete(host as HostId)
  }
  return changes
}
