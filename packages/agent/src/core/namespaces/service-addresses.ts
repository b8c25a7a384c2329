// A router, a DNS record or a client may have a Service's addresses, so a restore keeps those that are free.
import * as z from 'zod'
import { type ApiObject, controllerOf, type Fields, partOf } from './saved-object.ts'

/** What the cluster has now. */
export type LiveAddresses = {
  /** Each cluster IP, node port and load balancer's address, with its Service as NAMESPACE/NAME. */
  readonly addresses: ReadonlyMap<unknown, string>
  /** k3s's own load balancer gives all Services the Nodes' addresses. */
  readonly nodeAddresses?: ReadonlySet<unknown>
}

const SpecSchema = z.looseObject({
  clusterIPs: z.array(z.string()).default([]),
  ports: z.array(z.looseObject({ nodePort: z.number().optional() })).default([]),
  healthCheckNodePort: z.number().optional(),
})
const IngressSchema = z
  .array(z.object({ ip: z.string().optional(), hostname: z.string().optional() }))
  .catch([])

/** Returns the spec with which a saved Service is created. */
export const serviceSpecOf = (service: ApiObject, live: LiveAddresses): Fields => {
  const { clusterIPs, ports, healthCheckNodePort, ...rest } = SpecSchema.parse(service['spec'])
  const isTaken = (address: unknown): boolean => holderOf(service, address, live) !== undefined
  const ifFree = <T>(address: T): T | undefined => (isTaken(address) ? undefined : address)
  return {
    ...rest,
    ...(clusterIPs.some(isTaken) ? { clusterIP: undefined } : { clusterIPs }),
    ports: ports.map((port) => ({ ...port, nodePort: ifFree(port.nodePort) })),
    healthCheckNodePort: ifFree(healthCheckNodePort),
    loadBalancerIP: rest['loadBalancerIP'] ?? ifFree(chosenAddressOf(service, live)),
  }
}

/**
 * Says which of a saved Service's addresses another Service has now, such as "default/web has the node port
 * 30080".
 */
export const describeTakenAddresses = (service: ApiObject, live: LiveAddresses): readonly string[] =>
  Object.entries({ ...addressesOf(service), [LOAD_BALANCER]: [chosenAddressOf(service, live)] }).flatMap(
    ([what, addresses]) =>
      addresses.flatMap((address) => {
        const holder = holderOf(service, address, live)
        return holder === undefined ? [] : `${holder} has the ${what} ${String(address)}`
      }),
  )

/** Names the old and the new value of each address that a restored Service didn't get back. */
export const describeNewAddresses = (
  saved: ApiObject,
  restored: ApiObject,
  live: LiveAddresses,
): string[] => {
  const now = addressesOf(restored)
  const isReplaced =
    controllerOf(saved) !== undefined && now['cluster IP']?.[0] !== addressesOf(saved)['cluster IP']?.[0]
  const otherCause = isReplaced ? ', because its operator has replaced it' : ''
  return Object.entries(addressesOf(saved)).flatMap(([what, before]) => {
    const lost = before.filter((address) => !now[what]?.includes(address))
    if (lost.length === 0) return []
    const gained = now[what]?.filter((address) => !before.includes(address)) ?? []
    const holders = lost.flatMap((address) => holderOf(saved, address, live) ?? [])
    const cause = holders.length > 0 ? `, which ${holders.join(' and ')} has now` : otherCause
    return gained.length > 0
      ? `has the ${what} ${gained.join(', ')} instead of ${lost.join(', ')}${cause}`
      : `hasn't got the ${what} ${lost.join(', ')} back${cause}`
  })
}

const LOAD_BALANCER = 'load balancer address'

/** Returns a Service's addresses by their kind. */
export const addressesOf = (service: ApiObject): Readonly<Record<string, readonly (string | number)[]>> => {
  const { clusterIPs, ports, healthCheckNodePort } = SpecSchema.parse(service['spec'])
  return {
    'cluster IP': clusterIPs.filter((ip) => ip !== 'None'),
    'node port': [...ports.map(({ nodePort }) => nodePort), healthCheckNodePort].flatMap(
      (port) => port ?? [],
    ),
    [LOAD_BALANCER]: ingressOf(service).flatMap(({ ip, hostname }) => ip ?? hostname ?? []),
  }
}

export const countLoadBalancerAddresses = (service: ApiObject): number => ingressOf(service).length

export const serviceNameOf = ({ metadata: { namespace = '', name } }: ApiObject): string =>
  `${namespace}/${name}`

const ingressOf = (service: ApiObject): z.infer<typeof IngressSchema> =>
  IngressSchema.parse(partOf(partOf(service, 'status'), 'loadBalancer')['ingress'])

/**
 * Returns the address that a load balancer such as MetalLB has chosen, and has recorded only in the status.
 * `loadBalancerIP` asks for it again. That field takes one address, and is refused beside an annotation that
 * asks too.
 */
const chosenAddressOf = (service: ApiObject, { nodeAddresses }: LiveAddresses): string | undefined => {
  const [{ ip } = {}, second] = ingressOf(service)
  if (ip === undefined || second !== undefined || nodeAddresses?.has(ip) === true) return undefined
  const requests = [partOf(service, 'spec')['loadBalancerIP'], ...Object.values(service.metadata.annotations)]
  return requests.includes(ip) ? undefined : ip
}

/** After an interrupted restore, the Service itself may have the address. */
const holderOf = (service: ApiObject, address: unknown, live: LiveAddresses): string | undefined => {
  if (!live.addresses.has(address) || live.nodeAddresses?.has(address) === true) return undefined
  const holder = live.addresses.get(address)
  return holder === serviceNameOf(service) ? undefined : holder
}
