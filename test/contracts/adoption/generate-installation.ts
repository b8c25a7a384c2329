import { K3S_LAYOUT, type Role, k3sUnitFileOf } from '@drover/protocol'
import { stringify } from 'yaml'

/** The effective k3s settings, keyed by flag name. */
export type EffectiveK3sSettings = Readonly<Record<string, readonly string[]>>

type Random = () => number
type Choices = {
  readonly values: readonly string[]
  readonly kind?: 'list' | 'commas' | 'args' | 'switch'
  readonly variable?: string
}

const SWITCH: Choices = { values: ['true', 'false'], kind: 'switch' }

const COMMON_FLAGS: Readonly<Record<string, Choices>> = {
  debug: { ...SWITCH, variable: 'K3S_DEBUG' },
  docker: SWITCH,
  'kube-proxy-arg': { kind: 'args', values: ['proxy-mode=ipvs', 'metrics-bind-address=0.0.0.0'] },
  'kubelet-arg': {
    kind: 'args',
    values: [
      'max-pods=77',
      'v=4',
      'system-reserved=cpu=200m,memory=400Mi',
      'fail-swap-on',
      'root-dir=/srv/kubelet',
      'cert-dir=/a b',
    ],
  },
  'node-external-ip': { kind: 'commas', values: ['203.0.113.11', '2001:db8::11'] },
  'node-label': { kind: 'list', values: ['tier=web', 'example.org/rack=3'] },
  'node-taint': { kind: 'list', values: ['a=b:NoSchedule', 'gpu=yes:NoExecute'] },
  'resolv-conf': { values: ['/etc/k3s-resolv.conf', '/srv/dns #1'], variable: 'K3S_RESOLV_CONF' },
  v: { values: ['2', '5'] },
}

const ROLE_FLAGS: Readonly<Record<Role, Readonly<Record<string, Choices>>>> = {
  server: {
    'bind-address': { values: ['0.0.0.0'] },
    disable: { kind: 'commas', values: ['traefik', 'servicelb', 'local-path'] },
    'etcd-arg': { kind: 'args', values: ['quota-backend-bytes=8589934592', 'heartbeat-interval=200'] },
    'etcd-expose-metrics': SWITCH,
    'etcd-s3': SWITCH,
    'etcd-snapshot-dir': { values: ['/srv/snapshots'] },
    'etcd-snapshot-retention': { values: ['48', '200'] },
    'etcd-snapshot-schedule-cron': { values: ['0 * * * *', '@every 90m'] },
    'flannel-backend': { values: ['host-gw', 'vxlan', 'none'] },
    'kube-apiserver-arg': {
      kind: 'args',
      values: ['oidc-client-id=x', 'oidc-username-prefix=-', 'oidc-issuer-url=https://id.example.org/?a=b'],
    },
    'kube-scheduler-arg': { kind: 'args', values: ['bind-address=0.0.0.0'] },
    'secrets-encryption': SWITCH,
    'tls-san': { kind: 'commas', values: ['k3s.example.org', 'api.localhost', '10.0.0.40'] },
    'tls-san-security': SWITCH,
    'write-kubeconfig-mode': { values: ['644', '0640'], variable: 'K3S_KUBECONFIG_MODE' },
  },
  agent: {
    'lb-server-port': { values: ['7444'], variable: 'K3S_LB_SERVER_PORT' },
    server: { values: ['https://10.0.0.11:6443', 'https://lb.example.org:6443'], variable: 'K3S_URL' },
  },
}

const pick = <T>(random: Random, from: readonly T[]): T => from[Math.floor(random() * from.length)] as T

/** The sources that k3s reads settings from. `merged` is the result of merging the two config files. */
type Sources = {
  readonly command: string[]
  readonly env: Record<string, string>
  readonly main: Record<string, unknown>
  readonly dropIn: Record<string, unknown>
  readonly merged: Record<string, readonly string[]>
}
type Setting = Omit<Choices, 'values'> & { readonly name: string; readonly values: readonly string[] }

const commandArgs = (random: Random, { name, kind }: Setting, value: string): readonly string[] => {
  const flag = `${pick(random, ['--', '--', '-'])}${name}`
  if (kind !== 'switch') return pick(random, [[`${flag}=${value}`], [flag, value]])
  return [pick(random, value === 'true' ? [flag, `${flag}=true`, `${flag}=1`] : [`${flag}=false`])]
}

/** Writes a value to one source, and often a decoy value to a source with lower precedence. */
const placeValue = (random: Random, sources: Sources, setting: Setting): void => {
  const { name, values, variable, kind } = setting
  const [value = ''] = values
  const [written, overridden] =
    kind === 'switch' ? [value === 'true', String(value !== 'true')] : [value, 'overridden']
  const place = pick(random, ['command', 'main', 'dropIn', variable === undefined ? 'main' : 'env'] as const)
  if (variable !== undefined) sources.env[variable] = place === 'env' ? value : overridden
  if (place === 'env') return
  if (place !== 'main' && random() < 0.5) {
    sources.main[name] = overridden
    sources.merged[name] = [overridden]
  }
  if (place === 'command') return void sources.command.push(...commandArgs(random, setting, value))
  sources[place][name] = written
  sources.merged[name] = [value]
}

/** Splits a list across config.yaml, a drop-in and the command line, in that order. */
const placeList = (random: Random, sources: Sources, setting: Setting): void => {
  const { name, kind, values } = setting
  const dashed = values.map((value) => (kind === 'args' && random() < 0.5 ? `--${value}` : value))
  const written = kind === 'commas' && random() < 0.5 ? [values.join()] : dashed
  const [first = 0, second = 0] = [random(), random()]
    .map((at) => Math.round(at * written.length))
    .toSorted((a, b) => a - b)
  if (first > 0) sources.main[name] = written.slice(0, first)
  if (second > first) sources.dropIn[`${name}+`] = written.slice(first, second)
  sources.merged[name] = written.slice(0, second)
  sources.command.push(...written.slice(second).flatMap((value) => commandArgs(random, setting, value)))
}

/**
 * Builds the `k3s.io/node-args` annotation: the merged config files, then the command line, with each
 * `--name=value` split in two.
 */
const nodeArgs = (role: Role, { merged, command }: Sources): readonly string[] =>
  [
    role,
    ...Object.entries(merged).flatMap(([name, values]) =>
      values.map((value) => `${name.length === 1 ? '-' : '--'}${name}=${value}`),
    ),
    ...command,
  ].flatMap((word) => {
    const at = word.indexOf('=')
    return word.startsWith('--') && at > 0 ? [word.slice(0, at), word.slice(at + 1)] : [word]
  })

const filesOf = (
  random: Random,
  role: Role,
  { command, env, main, dropIn }: Sources,
): Record<string, string> => {
  const yaml = (settings: object): string =>
    Object.entries(settings)
      .map(([key, value]) => {
        const collectionStyle = pick(random, ['block', 'flow'] as const)
        const text = stringify(value, { collectionStyle, version: '1.1', singleQuote: random() < 0.5 })
        return `${key}:${text.startsWith('- ') ? '\n' : ' '}${text.replaceAll('\n]', '\n ]')}`
      })
      .join('')
  const unit = k3sUnitFileOf(role)
  const words = command.map((word) => `\t'${word}' \\\n`).join('')
  return {
    [unit]: `[Service]\nEnvironmentFile=-${unit}.env\nExecStart=${K3S_LAYOUT.binary} \\\n    ${role} \\\n${words}\n`,
    [`${unit}.env`]: Object.entries(env)
      .map(([name, value]) => `${name}='${value}'\n`)
      .join(''),
    [K3S_LAYOUT.configFile]: yaml(main),
    [`${K3S_LAYOUT.dropIns}/10-more.yaml`]: yaml(dropIn),
  }
}

/**
 * A generated k3s installation: its effective settings, the files that produce them, and its Node
 * annotations.
 */
export type GeneratedK3sInstallation = {
  readonly intended: EffectiveK3sSettings
  readonly files: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<string, string>>
}

/**
 * Picks random settings and spreads them over the command line, environment and config files, in varied
 * syntax.
 */
export const generateK3sInstallation = (random: Random, role: Role): GeneratedK3sInstallation => {
  const sources: Sources = { command: [], env: {}, main: {}, dropIn: {}, merged: {} }
  const intended: Record<string, readonly string[]> = {}
  for (const [name, choices] of Object.entries({ ...COMMON_FLAGS, ...ROLE_FLAGS[role] })) {
    if (name !== 'server' && random() < 0.6) continue
    const isList = choices.kind !== undefined && choices.kind !== 'switch'
    const one = pick(random, choices.values)
    const values = choices.values.filter((value) => value === one || (isList && random() < 0.5))
    intended[name] = values
    const place = isList ? placeList : placeValue
    place(random, sources, { ...choices, name, values })
  }
  const annotations = {
    'k3s.io/node-args': JSON.stringify(nodeArgs(role, sources)),
    'k3s.io/node-env': JSON.stringify(sources.env),
  }
  return { intended, files: filesOf(random, role, sources), annotations }
}
