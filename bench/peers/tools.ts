// What a user of each tool types to bring a cluster up, and to upgrade it.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { shellLine, shellQuote } from '@drover/protocol'
import type { OnlineQuickStart } from '../../test/lab/drover/online-quick-start.ts'

export const SERVER_COUNT = 3

/** Each function takes a k3s version, and returns a shell script. */
type Commands = Readonly<Record<'bringUp' | 'upgrade', (version: string) => string>>

export type Tool = {
  readonly name: string
  /** The variable that names the tool. */
  readonly variable?: string
  /** Installs the tool on the user's machine, which isn't timed. */
  readonly setUp: (tour: OnlineQuickStart, path: string) => Promise<Commands>
}

const addressesOf = ({ lab }: OnlineQuickStart) => {
  const all = lab.hosts().map(({ address }) => address)
  return { servers: all.slice(0, SERVER_COUNT), agents: all.slice(SERVER_COUNT) }
}

const drover: Tool = {
  name: 'Drover',
  setUp: async ({ type, blocks }) => {
    await type(blocks.install)
    return {
      bringUp: (version) => `${blocks.up} --k3s-version ${version} --recovery-key-file recovery.key --yes`,
      upgrade: (version) => `drover upgrade k3s home --to ${version} --yes --wait`,
    }
  },
}

/** Servers join one at a time, and agents together. An upgrade repeats the installation. */
const k3sup: Tool = {
  name: 'k3sup',
  variable: 'K3SUP_BIN',
  setUp: async (tour, path) => {
    const { servers, agents } = addressesOf(tour)
    const [first = '', ...others] = servers
    await tour.type('mkdir -p ~/.kube')
    const install = (version: string): string => {
      const on = (ip: string, words: string): string =>
        `${shellQuote(path)} ${words} --ip ${ip} --sudo=false --ssh-key ~/.ssh/id --k3s-version ${version}`
      return [
        on(first, 'install --cluster --local-path ~/.kube/config'),
        ...others.map((ip) => on(ip, `join --server --server-ip ${first}`)),
        ...agents.map((ip) => `${on(ip, `join --server-ip ${first}`)} &`),
        'wait',
      ].join('\n')
    }
    return { bringUp: install, upgrade: install }
  },
}

const groupOf = (addresses: readonly string[]) => ({
  hosts: Object.fromEntries(addresses.map((address) => [address, null])),
})

const ansible: Tool = {
  name: 'k3s-ansible',
  variable: 'K3S_ANSIBLE',
  setUp: async (tour, path) => {
    const { servers, agents } = addressesOf(tour)
    const inventory = join(tour.laptop.home, 'inventory.json')
    const children = { server: groupOf(servers), agent: groupOf(agents) }
    const vars = { ansible_user: 'root', token: 'bench', api_endpoint: servers[0] }
    writeFileSync(inventory, JSON.stringify({ k3s_cluster: { children, vars } }))
    await tour.type(`mkdir -p ~/.kube; export PATH=$PATH:${shellQuote(process.env['PATH'] ?? '')}`)
    // Ansible refuses to write to the non-blocking pipes that Node provides.
    const play = (name: string) => (version: string) =>
      `LC_ALL=C.UTF-8 ${shellLine(['env', '-C', path, 'ansible-playbook', `playbooks/${name}.yml`])} ` +
      `-i ${inventory} -e k3s_version=${version} </dev/null >~/log 2>&1 || { tail -n 40 ~/log; exit 1; }`
    return { bringUp: play('site'), upgrade: play('upgrade') }
  },
}

export const TOOLS: readonly Tool[] = [drover, k3sup, ansible]
