import { readFileSync } from 'node:fs'
import type { Address, Role } from '@drover/protocol'
import { parse } from 'yaml'
import * as z from 'zod'

const scalar = z.union([z.string(), z.number(), z.boolean()])
const SettingsSchema = z.record(z.string(), z.union([scalar, z.array(scalar)]))
/** k3s's settings as its config file has them. */
export type Settings = z.infer<typeof SettingsSchema>

const ConfigurationSchema = z.object({
  id: z.union([z.int(), z.string()]),
  kind: z.string(),
  s: SettingsSchema,
  a: SettingsSchema.optional(),
  nic: z.enum(['tailscale0', 'eth1', 'enp7s0']).optional(),
  v6: z.boolean().optional(),
})
/** One cluster of the corpus; corpus.yaml explains the fields. */
export type Configuration = z.infer<typeof ConfigurationSchema>

const CORPUS_FILE = new URL('corpus.yaml', import.meta.url)
export const CORPUS_K3S_VERSION = 'v1.36.2+k3s1'

export const readCorpus = (): readonly Configuration[] =>
  z.array(ConfigurationSchema).parse(parse(readFileSync(CORPUS_FILE, 'utf8')))

/** A machine of a configuration. Its default route is on eth0. */
export type CorpusHost = {
  readonly name: string
  readonly role: Role
  readonly settings: Settings
  readonly addresses: readonly Address[]
  /** The addresses of its Node when k3s runs with these settings. */
  readonly nodeIps: readonly [string, ...string[]]
}

export const listOf = (value: Settings[string] | undefined): string[] => [value ?? []].flat().map(String)
export const commaListOf = (value: Settings[string] | undefined): string[] =>
  listOf(value).flatMap((text) => text.split(',').map((part) => part.trim()))

const NICS = { tailscale0: ['100.64.0', 32], eth1: ['192.168.60', 24], enp7s0: ['172.20.0', 32] } as const

const onEth0 = (ip: string): Address => ({
  iface: 'eth0',
  ip,
  prefix: ip.includes(':') ? 64 : 24,
  dynamic: false,
})

/** The settings by their usual names. As in k3s, `key+` adds to `key`. */
const withPlainNames = (written: Settings = {}): Settings => {
  const settings: Settings = {}
  for (const [key, value] of Object.entries(written)) {
    const name = key.replace(/\+$/, '').replace(/^(kube-(?:cloud-)?controller)-arg$/, '$1-manager-arg')
    settings[name] = name in settings ? [...listOf(settings[name]), ...listOf(value)] : value
  }
  return settings
}

const hostOf = ({ nic, v6, ...written }: Configuration, role: Role): CorpusHost => {
  const s = withPlainNames(written.s)
  const a = withPlainNames(written.a)
  const [name, last, settings] = role === 'server' ? ['one', '11', s] : ['two', '12', a]
  const ranges = commaListOf(s['cluster-cidr'] ?? (v6 === true ? '::' : '0.0.0.0'))
  const usual = ranges.map((range) => onEth0(range.includes(':') ? `fd0a::${last}` : `10.0.0.${last}`))
  const second =
    nic === undefined
      ? []
      : [{ iface: nic, ip: `${NICS[nic][0]}.${last}`, prefix: NICS[nic][1], dynamic: false }]
  const given = commaListOf(settings['node-ip'])
  const known = [...usual, ...second]
  const addresses = [...known, ...given.filter((ip) => known.every((one) => one.ip !== ip)).map(onEth0)]
  const derived = addresses.filter(({ iface }) => iface === (settings['flannel-iface'] ?? 'eth0'))
  const [first = '', ...others] = given.length > 0 ? given : derived.map(({ ip }) => ip)
  return { name, role, settings, addresses, nodeIps: [first, ...others] }
}

export const apiUrlOf = (ip: string): string => `https://${ip.includes(':') ? `[${ip}]` : ip}:6443`

/** The server, and the agent if the configuration has one. */
export const hostsOf = (configuration: Configuration): readonly [CorpusHost, ...CorpusHost[]] => {
  const server = hostOf(configuration, 'server')
  if (configuration.a === undefined) return [server]
  const agent = hostOf(configuration, 'agent')
  return [server, { ...agent, settings: { server: apiUrlOf(server.nodeIps[0]), ...agent.settings } }]
}

/** The files in /etc/rancher/k3s that a host's settings name. Each is taken to exist, with this text. */
export const namedFilesOf = ({ settings }: CorpusHost): readonly { path: string; content: string }[] =>
  [
    ...new Set(
      Object.entries(settings)
        .filter(([flag]) => !/^(?:write-kubeconfig|config|(?:agent-)?token-file)$/.test(flag))
        .flatMap(([, value]) => listOf(value))
        .flatMap((text) => /(?:^|=)(\/etc\/rancher\/k3s\/[^,=]+)$/.exec(text)?.[1] ?? []),
    ),
  ].map((path) => ({ path, content: `# ${path}\n` }))
