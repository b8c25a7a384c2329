import { globSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { unpackDebianPackage } from '../../kit/unpack-package.ts'
import { runOn, spawnDhcpServer } from '../dhcp.ts'
import type { Lab } from '../lab.ts'
import { until } from '../until.ts'
import { withCommandPrefix } from '../vantage.ts'

const SNTP_SERVER = `const socket = require('node:dgram').createSocket('udp4', (request, { address, port }) => {
  const response = Buffer.concat([Buffer.from([0x24, 1, 6, 0xec])], 48)
  request.copy(response, 24, 40, 48)
  const now = ((BigInt(Date.now()) + 2208988800000n) << 32n) / 1000n
  for (const at of [16, 32, 40]) response.writeBigUInt64BE(now, at)
  socket.send(response, port, address)
}).bind(123)`

/** Gives the router DHCP for these hosts, a global IPv6 prefix and NTP. */
export const withHomeRouter = async (lab: Lab, hosts: readonly { readonly name: string }[]): Promise<Lab> => {
  await runOn(lab.router, 'ip address add 2001:db8:1::1/64 dev br0 nodad')
  spawnDhcpServer(lab, [
    `--dhcp-range=${lab.gateway},static`,
    '--dhcp-range=2001:db8:1::,ra-only',
    `--dhcp-option=option:dns-server,${lab.gateway}`,
    ...hosts.map(({ name }, at) => `--dhcp-host=${name},10.0.0.${String(11 + at)}`),
  ])
  lab.router.spawn([process.execPath, '-e', SNTP_SERVER], { stdio: 'ignore' })
  return lab
}

const AVAHI = String.raw`mount -t tmpfs tmpfs /run
mount --bind /run "$1/run"
mount --bind /proc "$1/proc"
mount --bind "$2" /etc/nsswitch.conf
printf '[server]\nhost-name=laptop\nenable-dbus=no\n' >/run/avahi.conf
chroot "$1" avahi-daemon --no-chroot --no-rlimits -f /run/avahi.conf`

/** Lets the admin machine resolve .local names, in a mount namespace with the Avahi of a root image. */
export const withMdnsLaptop = async (lab: Lab, image: string): Promise<Lab> => {
  const { admin } = lab
  const nsswitch = join(lab.folder, 'nsswitch.conf')
  writeFileSync(nsswitch, 'hosts: files mdns4_minimal [NOTFOUND=return] dns\n')
  const avahi = admin.spawn(['unshare', '--mount', 'sh', '-euc', AVAHI, 'sh', image, nsswitch], {
    stdio: 'ignore',
  })
  const libraries = globSync(`${unpackDebianPackage('libnss-mdns')}/{usr/,}lib/*`).join(':')
  const enter = ['nsenter', '--mount', `--target=${String(avahi.pid)}`, 'env', `LD_LIBRARY_PATH=${libraries}`]
  await until(
    "the laptop's Avahi",
    async () => (await admin.exec([...enter, 'getent', 'ahostsv4', 'laptop.local'])).code === 0 || null,
  )
  return { ...lab, admin: withCommandPrefix(admin, enter) }
}
