import type { ErrorCode, Role } from '@drover/protocol'
import type { RelayTarget } from '@drover/protocol/wire'

export type RelayRefusal = { readonly code: ErrorCode; readonly message: string }

/** What decides whether a stream may be open. The host checks its own policy as well. */
export type RelayInput = {
  readonly target: RelayTarget
  readonly host: {
    readonly name: string
    readonly state: string
    readonly isCloned: boolean
  }
  /** Null for a free host, on which Drover has no firewall to bypass. */
  readonly cluster: { readonly name: string; readonly role: Role; readonly allowsRelay: boolean } | null
  /** The coordinator's specs may be out of date: its database is from a backup, or it was replaced. */
  readonly isHeld: boolean
}

const hostRefusalOf = ({ name, state, isCloned }: RelayInput['host']): RelayRefusal | null => {
  if (state !== 'active')
    return { code: 'resource.conflict', message: `${name} is ${state}: run drover approve host ${name}` }
  return isCloned ? { code: 'host.clone', message: `two machines have the key of ${name}` } : null
}

/** Returns why a stream may not be opened or stay open, or null. */
export const relayRefusalOf = ({ target, host, cluster, isHeld }: RelayInput): RelayRefusal | null => {
  if (isHeld)
    return {
      code: 'resource.conflict',
      message: "the relay is off while this coordinator's data may be out of date: see drover recovery",
    }
  if (cluster?.allowsRelay === false)
    return { code: 'relay.off', message: `the spec of ${cluster.name} doesn't allow the relay` }
  if (target === 'api' && cluster?.role !== 'server')
    return { code: 'resource.conflict', message: `${host.name} isn't a server, so it has no Kubernetes API` }
  return hostRefusalOf(host)
}

/** No token can take all of a host's streams, and the last ones are kept for ssh. */
export const STREAM_LIMITS = {
  perTokenAndHost: 64,
  perToken: 512,
  perHost: 96,
  extraForSsh: 8,
  all: 4096,
} as const

/** Returns the limit that one more stream would exceed, or null. */
export const streamLimitRefusalOf = (
  open: readonly { readonly token: string; readonly host: string }[],
  { token, host }: { readonly token: string; readonly host: string },
  target: RelayTarget,
): RelayRefusal | null => {
  const ofHost = open.filter((one) => one.host === host)
  const counts = [
    [
      `on ${host}, your token`,
      ofHost.filter((one) => one.token === token).length,
      STREAM_LIMITS.perTokenAndHost,
    ],
    [host, ofHost.length, STREAM_LIMITS.perHost + (target === 'ssh' ? STREAM_LIMITS.extraForSsh : 0)],
    ['your token', open.filter((one) => one.token === token).length, STREAM_LIMITS.perToken],
    ['the coordinator', open.length, STREAM_LIMITS.all],
  ] as const
  const [owner, , limit] = counts.find(([, count, max]) => count >= max) ?? []
  return owner === undefined
    ? null
    : { code: 'relay.limit', message: `${owner} has reached its limit of ${String(limit)} open streams` }
}
