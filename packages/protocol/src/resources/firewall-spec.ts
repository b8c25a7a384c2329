import * as z from 'zod'
import { NAMED_PORTS, type PortName } from '../firewall/ports.ts'

const port = z.int().min(1).max(65_535)
const ports = z.union([
  port,
  z.string().regex(/^[1-9]\d{0,4}-[1-9]\d{0,4}$/),
  z.enum(Object.keys(NAMED_PORTS) as [PortName, ...PortName[]]),
])

/**
 * The firewall section of a spec. Inbound traffic is blocked unless it is listed here or the cluster itself
 * needs it.
 */
export const FirewallSpecSchema = z.strictObject({
  admins: z
    .array(z.union([z.cidrv4(), z.cidrv6()]))
    .min(1)
    .max(64)
    .optional()
    .describe(
      'networks that you work from; they can reach SSH. Without it, the section adds to the default firewall',
    ),
  ssh: z.array(port).min(1).max(8).default([22]).describe('TCP ports that sshd listens on'),
  expose: z
    .array(
      z.strictObject({
        ports: z
          .array(ports)
          .min(1)
          .max(64)
          .describe('ports, ranges such as 8000-8100, and names such as ingress'),
        proto: z
          .enum(['tcp', 'udp'])
          .default('tcp')
          .describe('the protocol of numeric ports; named ports have their own'),
        to: z.enum(['anyone', 'admins', 'nodes', 'servers']).describe('who can reach the ports'),
        on: z.enum(['all', 'servers', 'agents']).default('all').describe('the hosts that open the ports'),
        byDefault: z.literal(true).optional().describe("Drover's mark of a rule of the default firewall"),
      }),
    )
    .max(32)
    .default([])
    .describe('ports to open in addition to SSH and those that k3s needs'),
  nodePorts: z
    .enum(['none', 'anyone', 'admins', 'nodes'])
    .default('none')
    .describe('who can reach the ports of NodePort Services'),
  existing: z
    .enum(['merge', 'replace'])
    .optional()
    .describe('where ufw or firewalld is on: open the same ports in it (default), or turn it off'),
  window: z
    .int()
    .min(20)
    .max(600)
    .default(180)
    .describe('seconds until new rules roll back if no test confirms them'),
})
export type FirewallSpec = z.infer<typeof FirewallSpecSchema>
