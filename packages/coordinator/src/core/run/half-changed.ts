import type { AttemptCounts, HostId, Run } from '@drover/protocol'

/** The steps that can keep a host from coming back, with what people call them. */
const RISKY_STEPS: Readonly<Record<string, string>> = {
  'host.reboot': 'reboot',
  'packages.upgrade': 'OS update',
  'k3s.start': 'restart',
  'k3s.rotate': 'restart',
  'k3s.to-etcd': 'restart',
}

type Attempts = Pick<Run, 'attempts'>

/** Returns the hosts that haven't reported how a run's last such step has ended, with that step's name. */
export const unansweredChangesOf = (run: Attempts): ReadonlyMap<HostId, string> =>
  new Map(
    [...lastChangesOf(run)]
      .filter(([, { done, failed }]) => done + failed === 0)
      .map(([host, { name }]) => [host, name]),
  )

/**
 * Returns the hosts on which a run's last such step hasn't succeeded, or that have mounted a volume for it. A
 * cordon doesn't count, because a run that stops takes that back.
 */
export const halfChangedHostsOf = (run: Attempts): ReadonlySet<HostId> => {
  const unfinished = [...lastChangesOf(run)].filter(([, { done }]) => done === 0)
  const mounts = stepsOf(run).filter(({ kind }) => kind === 'volume.mount')
  return new Set([...unfinished.map(([host]) => host), ...mounts.map(({ host }) => host)])
}

const lastChangesOf = (run: Attempts): ReadonlyMap<HostId, AttemptCounts & { readonly name: string }> =>
  new Map(
    stepsOf(run).flatMap((step) => {
      const name = RISKY_STEPS[step.kind]
      return name === undefined ? [] : [[step.host, { ...step, name }] as const]
    }),
  )

type Step = AttemptCounts & { readonly kind: string; readonly host: HostId }

const stepsOf = ({ attempts }: Attempts): readonly Step[] =>
  Object.entries(attempts).map(([key, counts]) => {
    const [kind = '', host] = key.split(/[@#]/, 2)
    return { ...counts, kind, host: host as HostId }
  })
