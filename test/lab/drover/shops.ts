import { appendFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { stdoutOrThrow } from '../command.ts'
import type { Host } from '../host.ts'
import type { HostSpec } from '../host-spec.ts'
import type { Lab } from '../lab.ts'
import { createLaptop, type Laptop } from './laptop.ts'
import { ensureSharedReleaseBuild } from './release.ts'
import { openSite, type Site } from './site.ts'

/** An office with the coordinator and a laptop, and two shops' networks, each behind its own NAT address. */
export type Shops = {
  readonly site: Site
  /** It is logged in as an admin with the ssh right, and has the guide's ssh config. */
  readonly laptop: Laptop
  /** Boots a box in shop 1 or 2, which the laptop's ssh key may log in to. */
  readonly addBox: (shop: 1 | 2, spec: HostSpec) => Promise<Host>
  /** Loads nftables rules on the router. */
  readonly nft: (rules: string) => Promise<void>
}

const NAT = `table ip shops {
  chain nat {
    type nat hook postrouting priority srcnat
    iifname br1 oifname br0 snat to 10.0.0.101
    iifname br2 oifname br0 snat to 10.0.0.102
  }
  chain forward {
    type filter hook forward priority filter
    ct state established,related accept
    oifname { br1, br2 } drop
  }
}`

const EXAMPLES = new URL('../../../deploy/templates/', import.meta.url)

export const readTemplateExample = (name: string): string => readFileSync(new URL(name, EXAMPLES), 'utf8')

/** The example template, without the components whose images the lab lacks. */
export const labShopTemplate = (): string =>
  `${readTemplateExample('shops.yaml').replace('v1.36.2+k3s1', 'VERSION')}options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }\n`

const onRouter = async (lab: Lab, argv: readonly string[], stdin = ''): Promise<void> =>
  void stdoutOrThrow(argv, await lab.router.exec(argv, { stdin }))

const loadRules = (lab: Lab, rules: string): Promise<void> => onRouter(lab, ['nft', '-f', '-'], `${rules}\n`)

/** Puts the second and third bridge behind NAT, so that nothing can connect to their hosts. */
export const putShopsBehindNat = async (lab: Lab): Promise<void> => {
  for (const address of ['10.0.0.101/24', '10.0.0.102/24'])
    await onRouter(lab, ['ip', 'addr', 'add', address, 'dev', 'br0'])
  await loadRules(lab, NAT)
}

export const openShops = async (name: string): Promise<Shops> => {
  const site = await openSite({ name, hosts: {}, nics: 3 })
  const { lab, k3s, adminDir } = site
  await putShopsBehindNat(lab)
  const release = await ensureSharedReleaseBuild(join(adminDir, 'out'))
  const laptop = createLaptop(lab, { home: join(adminDir, 'laptop'), k3s, release })
  await laptop.must(await site.must(['token', 'create', '--role', 'admin', '--ssh', '--name', 'anna']))
  laptop.configureSsh('Host *.drover\n  ProxyCommand drover ssh --stdio %h')
  const addBox: Shops['addBox'] = async (shop, spec) => {
    const nics = [{ bridge: `br${String(shop)}` }]
    const box = await lab.addHost({ ...spec, nics, node: !k3s.isReal, k3sReal: k3s.isReal })
    await laptop.trust(box)
    const key = await box.readFile('/etc/ssh/ssh_host_ed25519_key.pub')
    appendFileSync(join(laptop.home, '.ssh/known_hosts'), `${box.name}.drover ${key}`)
    return box
  }
  return { site, laptop, addBox, nft: (rules) => loadRules(lab, rules) }
}
