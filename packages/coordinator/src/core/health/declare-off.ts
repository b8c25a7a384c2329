// Decides whether a user may declare a host off. A lack of responses never proves that the host is off, so a
// user has to declare it. Any sign that the host still runs forbids the declaration.
import { DroverError } from '@drover/protocol'

/** An online server of the host's cluster. */
type DeclaringServer = {
  readonly name: string
  readonly isApiUp: boolean
}

/** Returns the servers that can change a Node's taint. Throws if there is none. */
export const requireDeclaringServers = <S extends DeclaringServer>(
  cluster: string,
  servers: readonly S[],
): readonly [S, ...S[]] => {
  const [first, ...others] = servers.filter(({ isApiUp }) => isApiUp)
  if (first === undefined)
    throw new DroverError(
      'declare-off.no-api',
      `no online server of ${cluster} has a working Kubernetes API, so nothing can move pods`,
    )
  return [first, ...others]
}

/** Another host's attempt to connect. `isOwnAddress` is false for the address of a NAT in front of the host. */
export type HostProbe = {
  readonly from: string
  readonly ip: string
  readonly port: number
  readonly isOwnAddress: boolean
  readonly outcome: 'open' | 'refused' | 'timeout' | 'unreachable'
}

type HostSigns = {
  readonly isConnected: boolean
  readonly isEtcdMemberActive: boolean
  readonly isNodeReady: boolean
  readonly probes: readonly HostProbe[]
}

/** A refused connection also counts as an answer, because only a running kernel sends the refusal. */
export const isAnswer = ({ outcome, isOwnAddress }: HostProbe): boolean =>
  outcome === 'open' || (outcome === 'refused' && isOwnAddress)

const findAnswer = (signs: HostSigns): string | null => {
  if (signs.isConnected) return 'its Drover agent is connected'
  if (signs.isEtcdMemberActive) return 'its etcd member is active'
  const probe = signs.probes.find(isAnswer)
  if (probe !== undefined) {
    const verb = probe.outcome === 'open' ? 'accepted' : 'refused'
    return `${probe.ip} ${verb} a connection from ${probe.from} to port ${String(probe.port)}`
  }
  return signs.isNodeReady ? 'its Node is Ready, and Kubernetes takes up to a minute to notice a loss' : null
}

/** Throws if the host answers anyone. */
export const assertSilent = (host: string, signs: HostSigns): void => {
  const answer = findAnswer(signs)
  if (answer !== null) throw new DroverError('declare-off.answers', `${host} may still be running: ${answer}`)
}
