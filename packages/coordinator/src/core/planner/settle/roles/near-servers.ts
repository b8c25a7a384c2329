import { type Finding, type HostId, render, type Role, type Said, say } from '@drover/protocol'
import { finding } from '../../findings/finding.ts'
import { isMeasured } from '../../servers/facts.ts'
import type { SettleInput } from '../settle-input.ts'
import { type Candidate, mayTake, ownerOf, selectorText } from './candidate.ts'

const SHOWN = 3

const labelsAgainst = ({ host }: Candidate, select: Readonly<Record<string, string>>): readonly Said[] =>
  Object.entries(select).flatMap(([key, value]) => {
    const have = host.labels[key]
    const want = `${key}=${value}`
    if (have === value) return []
    return [
      have === undefined
        ? say('near.no-label', { want })
        : say('near.label', { have: `${key}=${have}`, want }),
    ]
  })

const stateAgainst = ({ host }: Candidate): readonly Said[] => {
  if (host.state === undefined) return []
  return [
    host.state === 'pending'
      ? say('near.pending', { host: host.name })
      : say('near.state', { state: host.state }),
  ]
}

const newsAgainst = (input: SettleInput, { host }: Candidate): readonly Said[] => {
  if (isMeasured(host, input.now)) return []
  return [say(host.online.value ? 'near.no-inventory' : 'near.silent')]
}

/** Returns every reason why a host can't be a server of the cluster. */
const against = (input: SettleInput, one: Candidate, role: Role | undefined): readonly Said[] => {
  const { host } = one
  const owner = ownerOf(host)
  return [
    ...stateAgainst(one),
    ...(owner === null || owner === input.spec.cluster ? [] : [say('near.cluster', { cluster: owner })]),
    ...(role === 'agent' ? [say('near.agent')] : []),
    ...labelsAgainst(one, input.spec.servers.select ?? {}),
    ...(mayTake(host, 'server') ? [] : [say('near.role', { limit: host.mayBe })]),
    ...newsAgainst(input, one),
  ]
}

/** Lists the hosts with the fewest reasons against being a server, each with its reasons. */
const nearest = (
  input: SettleInput,
  all: readonly Candidate[],
  roles: ReadonlyMap<HostId, Role>,
): readonly string[] =>
  all
    .filter(({ id }) => roles.get(id) !== 'server')
    .map((one) => ({ name: one.host.name, why: against(input, one, roles.get(one.id)) }))
    .toSorted((a, b) => a.why.length - b.why.length)
    .slice(0, SHOWN)
    .map(({ name, why }) => `${name} (${why.map(render).join('; ')})`)

/**
 * Builds the finding for too few servers: how many were found, which hosts came closest, and why they don't
 * qualify.
 */
export const tooFewServers = (
  input: SettleInput,
  all: readonly Candidate[],
  about: { readonly roles: ReadonlyMap<HostId, Role>; readonly have: number },
): Finding => {
  const { count, select } = input.spec.servers
  const near = nearest(input, all, about.roles)
  const found = render(
    say('servers.found', { have: about.have, count, selector: selectorText(select ?? {}) }),
  )
  const reason =
    near.length === 0
      ? say('servers.no-other', { found })
      : say('servers.nearest', { found, near: near.join(', ') })
  return finding('fatal', say('finding.no-server', { reason: render(reason) }))
}
