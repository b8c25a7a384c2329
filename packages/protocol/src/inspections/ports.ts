// What a new firewall has to keep open.
import * as z from 'zod'

const PortSchema = z.strictObject({ proto: z.enum(['tcp', 'udp']), port: z.int().min(1).max(65_535) })
export type Port = z.infer<typeof PortSchema>

const ListenerSchema = PortSchema.extend({
  /** Empty for a socket of the kernel. */
  program: z.string().max(64),
  /** `ssh` and `vpn` are how an admin may come in. `pod` is a pod in the host's network. */
  kind: z.enum(['ssh', 'vpn', 'pod', 'host']),
})
export type Listener = z.infer<typeof ListenerSchema>

/** The ports on which a host listens for other machines. Any host answers this, also one without k3s. */
export const LISTENERS = {
  params: z.strictObject({}),
  report: z.strictObject({
    listeners: z.array(ListenerSchema),
    /**
     * The networks to which the host's own firewall limits SSH, or null if it doesn't. Empty if SSH is only
     * allowed in a way that names no network, such as on a VPN's interface.
     */
    sshSources: z.array(z.string().max(64)).nullable(),
  }),
} as const

/** The ports at which the cluster's Services and pods answer on the hosts, without listening there. */
export const SERVED_PORTS = {
  params: z.strictObject({}),
  report: z.strictObject({ ports: z.array(PortSchema) }),
} as const
