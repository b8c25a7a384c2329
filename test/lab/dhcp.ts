// Makes the lab's router a DHCP server, with Debian's dnsmasq-base.
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import type { Host } from './host.ts'
import type { Lab } from './lab.ts'
import { until } from './until.ts'
import type { VantagePoint } from './vantage.ts'

const DNSMASQ = '/usr/sbin/dnsmasq'
const NETWORK_FILE = '[Match]\nName=eth0\n\n[Network]\nDHCP=ipv4\n\n[DHCPv4]\nClientIdentifier=mac\n'

export const hasDnsmasq = (): boolean => existsSync(DNSMASQ)

export type DhcpRouter = {
  /** Restarts the server, which forgets its leases. A host gets its new address when it next asks. */
  readonly assign: (addresses: Readonly<Record<string, string>>) => Promise<void>
  readonly stop: () => Promise<void>
  /** Replaces the router with one for another /24, such as `192.168.7`. The admin machine moves there at once. */
  readonly replace: (subnet: string, addresses: Readonly<Record<string, string>>) => Promise<void>
}

export const runOn = async (machine: VantagePoint, script: string): Promise<void> => {
  const { code, stderr } = await machine.exec(['sh', '-ec', script])
  if (code !== 0) throw new Error(stderr)
}

export const waitForLease = (host: Host, address: string): Promise<true> =>
  until(`${host.name} to lease ${address}`, async () => {
    const { stdout } = await host.sh('ip -o -4 address show dev eth0 dynamic')
    return stdout.includes(` ${address}/`) || null
  })

export const spawnDhcpServer = (lab: Lab, options: readonly string[]): ChildProcess =>
  lab.router.spawn(
    [
      DNSMASQ,
      '--no-daemon',
      '--conf-file=/dev/null',
      '--port=0',
      '--leasefile-ro',
      '--dhcp-authoritative',
      '--no-ping',
      ...options,
    ],
    { stdio: 'ignore' },
  )

export const switchToDhcp = async (host: Host): Promise<void> => {
  await host.writeFile('/etc/systemd/network/10-eth0.network', NETWORK_FILE)
  await host.must('ip address flush dev eth0 scope global; systemctl restart systemd-networkd')
  await waitForLease(host, host.address)
}

/** Switches all hosts to DHCP. They keep their addresses, as leases. */
export const startDhcp = async (lab: Lab): Promise<DhcpRouter> => {
  let server: ChildProcess | null = null
  let { gateway } = lab
  const stop = async (): Promise<void> => {
    if (server?.kill() === true) await once(server, 'exit')
  }
  const assign: DhcpRouter['assign'] = async (addresses) => {
    await stop()
    const leases = lab.hosts().map(({ name, address }) => `--dhcp-host=${name},${addresses[name] ?? address}`)
    server = spawnDhcpServer(lab, [`--dhcp-range=${gateway},static`, ...leases])
  }
  await assign({})
  for (const host of lab.hosts()) await switchToDhcp(host)
  const replace: DhcpRouter['replace'] = async (subnet, addresses) => {
    gateway = `${subnet}.1`
    await runOn(lab.router, `ip -4 address flush dev br0; ip address add ${gateway}/24 dev br0`)
    await runOn(
      lab.admin,
      `ip -4 address flush dev eth0; ip address add ${subnet}.2/24 dev eth0; ip route replace default via ${gateway}`,
    )
    await assign(addresses)
  }
  return { assign, stop, replace }
}
