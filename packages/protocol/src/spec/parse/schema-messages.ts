import { NAMED_PORTS } from '../../firewall/ports.ts'
import type * as z from 'zod'
import type { SpecPath } from '../errors/spec-error.ts'

type Issue = z.core.$ZodIssue

/** An example line for each field. `*` stands for any list index. */
const EXAMPLES: Readonly<Record<string, string>> = {
  cluster: 'cluster: home',
  k3s: 'k3s: { version: stable }',
  'k3s.version': 'version: stable',
  'k3s.images.amd64.*.name': 'name: k3s-airgap-images-amd64.tar.zst',
  'k3s.images.arm64.*.name': 'name: k3s-airgap-images-arm64.tar.zst',
  etcd: 'etcd: { quotaGb: 4 }',
  'etcd.quotaGb': 'quotaGb: 4',
  servers: 'servers: { count: 1 }',
  'servers.count': 'count: 3',
  'servers.names': 'names: [node-1]',
  'servers.select': 'select: { role: server }',
  'servers.labels': 'labels: { example.org/tier: control }',
  'servers.taints': 'taints: [{ key: example.org/gpu, effect: NoSchedule }]',
  'servers.taints.*': '{ key: example.org/gpu, effect: NoSchedule }',
  'servers.taints.*.key': 'key: example.org/gpu',
  'servers.taints.*.effect': 'effect: NoSchedule',
  'servers.spread': 'spread: site',
  'servers.accept': 'accept: { even: why you want an even number }',
  upgrade: 'upgrade: { batch: 2, window: Sat 02:00-05:00 }',
  drills: 'must be false, or have every, such as { every: 30d }',
  applicationHealth: 'must be true, false, or have settings such as { exclude: [sandbox] }',
  volumeBackups: 'must be true, false, or have settings such as { exclude: [scratch] }',
  'upgrade.autoPatch': 'must be true, false, or have a waiting time such as { after: 3d }',
  'upgrade.batch': 'batch: 2',
  'upgrade.window': 'window: Sat 02:00-05:00',
  agents: 'agents: { select: { role: worker } }',
  'agents.names': 'names: [node-2]',
  'agents.select': 'select: { role: worker }',
  'agents.labels': 'labels: { example.org/tier: web }',
  'agents.taints': 'taints: [{ key: example.org/gpu, effect: NoSchedule }]',
  'agents.taints.*': '{ key: example.org/gpu, effect: NoSchedule }',
  'agents.taints.*.key': 'key: example.org/gpu',
  'agents.taints.*.effect': 'effect: NoSchedule',
  nodes: 'nodes: { node-3: { labels: { gpu: auto } } }',
  'network.node': 'node: 10.0.0.0/24',
  'network.external': 'external: 198.51.100.0/24',
  'network.pods': 'pods: 10.42.0.0/16',
  'network.services': 'services: 10.43.0.0/16',
  network: 'network: { node: 10.0.0.0/24 }',
  firewall: 'must be true, false, or have settings such as { admins: [203.0.113.0/24] }',
  shutdownGraceSeconds: 'must be false, or a number of seconds from 10 to 900',
  'firewall.ssh': 'ssh: [22]',
  'firewall.expose': 'expose: [{ ports: [443], to: anyone }]',
  'firewall.expose.*': '{ ports: [443], to: anyone }',
  'firewall.expose.*.ports': 'ports: [80, 8000-8100]',
  'firewall.expose.*.to': 'to: anyone',
  vip: 'vip: 192.168.20.225',
  'vip.address': 'address: 192.168.20.225',
  'vip.by': 'by: keepalived',
  files: 'files: [{ path: /etc/rancher/k3s/audit.yaml, from: audit.yaml }]',
  'files.*': '{ path: /etc/rancher/k3s/audit.yaml, from: audit.yaml }',
  'files.*.path': 'path: /etc/rancher/k3s/audit.yaml',
  'files.*.content': "from: FILE, or content: with the file's text",
  registries: 'registries: { mirrors: { docker.io: { endpoint: [https://mirror.example.org] } } }',
  tlsSans: 'tlsSans: [k3s.example.org]',
  apiEndpoint: 'apiEndpoint: k3s.example.org',
  options: 'options: { disable: [traefik] }',
  serverOptions: 'serverOptions: { disable: [traefik] }',
  agentOptions: 'agentOptions: { debug: true }',
}

const pathPattern = (path: SpecPath): string =>
  path.map((key) => (typeof key === 'number' ? '*' : String(key))).join('.')

/** Returns an example line for a spec field. */
export const fieldExampleOf = (path: SpecPath): string =>
  EXAMPLES[pathPattern(path)] ?? `${String(path.at(-1))}: VALUE`

const MESSAGES_BY_TYPE: Readonly<Record<string, string>> = {
  number: 'must be a whole number',
  int: 'must be a whole number',
  string: 'must be one word',
  array: 'must be a list',
  object: 'must have fields of its own',
  record: 'must have names with values',
  boolean: 'must be true or false',
}

/** An empty list is what remains after the last agent is taken out of the spec. */
const emptyAgentsMessage = ({ code, path }: Issue): string | null =>
  code === 'too_small' && path.join('.') === 'agents.names'
    ? 'is empty; to have no agents, remove the whole agents section'
    : null

const boundsMessage = (issue: Issue): string | null => {
  if (issue.code === 'too_small') {
    const min = String(issue.minimum)
    if (issue.origin === 'string' && min === '1') return 'is empty'
    return issue.origin === 'number' || issue.origin === 'int'
      ? `must be ${min} or more`
      : `must have at least ${min}`
  }
  if (issue.code !== 'too_big') return null
  const max = String(issue.maximum)
  return issue.origin === 'number' || issue.origin === 'int'
    ? `must be ${max} or less`
    : `can have ${max} ${issue.origin === 'string' ? 'characters' : 'entries'} at most`
}

const NOT_A_SPEC =
  'this is no cluster spec: it has lines such as cluster: home, k3s: { version: stable } and servers: { count: 1 }'

/** Describes the format of fields for which zod's own message isn't helpful. */
const FIELD_FORMATS: Readonly<Record<string, string>> = {
  'k3s.version':
    'must be stable, latest, a line such as 1.36, or a complete release tag such as v1.36.2+k3s1',
  snapshots: 'must be false, or have schedule, timeZone and keep',
  'upgrade.batch': 'must be a number of agents from 1 to 1000, or a share of them such as 10%',
  'network.node': 'must be a CIDR such as 10.0.0.0/24 or the name of an interface',
  'network.external': 'must be a CIDR such as 198.51.100.0/24 or the name of an interface',
  'network.pods': 'must be a CIDR such as 10.42.0.0/16, or two such as [10.42.0.0/16, fd00:42::/56]',
  'network.services': 'must be a CIDR such as 10.43.0.0/16, or two such as [10.43.0.0/16, fd00:43::/112]',
  'firewall.admins':
    'must be a list of networks such as 203.0.113.0/24; an empty list would lock everyone out',
  'firewall.admins.*': 'must be a network such as 203.0.113.0/24',
  'firewall.ssh.*': 'must be a port such as 22',
  'firewall.expose.*.ports.*': `must be a port from 1 to 65535, a range such as 8000-8100, or one of the names ${Object.keys(NAMED_PORTS).join(', ')}`,
  'files.*.content': 'must be text of at most 256 KiB: type content: | and indent the lines below it',
  'files.*.hosts': 'must be all, servers, agents or a list of names, such as [node-1]',
  'vip.address': 'must be an IPv4 address such as 192.168.20.225',
  'tlsSans.*': 'must be a hostname or an address, without scheme and port',
}

/** True for zod's generic messages, which only say that a value is invalid. */
const isGenericMessage = (message: string): boolean => message.startsWith('Invalid ')

const defaultMessage = (issue: Issue): string => {
  if (issue.code === 'invalid_value') return `must be ${issue.values.map(String).join(' or ')}`
  if (issue.code === 'invalid_type') return MESSAGES_BY_TYPE[issue.expected] ?? 'has the wrong form'
  const [inner] = issue.code === 'invalid_key' || issue.code === 'invalid_element' ? issue.issues : []
  const { message } = inner ?? issue
  return isGenericMessage(message) ? 'has the wrong form' : message
}

/** Turns a zod issue into a readable message, with an example line where that helps. */
export const describeSchemaIssue = (issue: Issue): string => {
  if (issue.path.length === 0) return NOT_A_SPEC
  const form = FIELD_FORMATS[pathPattern(issue.path)]
  if (form !== undefined) return form
  if (
    /^(?:options|serverOptions|agentOptions|nodes\.[^.]+\.options)\./.test(pathPattern(issue.path)) &&
    issue.code === 'invalid_union'
  )
    return 'must be true or false, a whole number, a word or a list of words'
  const message = emptyAgentsMessage(issue) ?? boundsMessage(issue) ?? defaultMessage(issue)
  const example = EXAMPLES[pathPattern(issue.path)]
  const needsExample = issue.code === 'invalid_type' || message === 'has the wrong form'
  return needsExample && example !== undefined ? `${message}, such as ${example}` : message
}
