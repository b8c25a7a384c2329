import type { K3sConfig } from '../../k3s/config.ts'
import type { Message } from '../../message.ts'
import { createMessage } from '../../messages/format-message.ts'
import { type ClusterSpec, datastoreOf } from '../../resources/cluster-spec.ts'
import { itemsOf, settingNameOf, settingsIn } from '../options/option-names.ts'
import { k3sOptionsFor } from '../options/options.ts'

type Host = {
  readonly spec: ClusterSpec
  /** `own` holds the host's options. `servers` holds the servers' options, which decide what the cluster runs. */
  readonly own: K3sConfig
  readonly servers: K3sConfig
}

const disabledBy =
  (option: string) =>
  ({ servers }: Host) =>
    String(servers[option]) === 'true' ? `${option} is set` : null

const withoutComponent =
  (name: string) =>
  ({ servers }: Host) =>
    itemsOf(servers['disable']).some((item) => item.split(',').includes(name)) ? `${name} is disabled` : null

const without =
  (name: string) =>
  ({ own }: Host) =>
    settingsIn(own).some((setting) => settingNameOf(setting) === name && setting.value !== 'false')
      ? null
      : `${name} isn't set`

/**
 * The settings that take effect only if a prerequisite is met. Each entry has a pattern for the setting's
 * name, and a function that returns why a host doesn't meet the prerequisite.
 */
const DEPENDENCIES: readonly (readonly [RegExp, (host: Host) => string | null])[] = [
  [/^etcd-/, ({ spec }) => (datastoreOf(spec) === 'sqlite' ? 'the datastore is SQLite' : null)],
  [/^etcd-s3-/, without('etcd-s3')],
  [/^flannel-/, ({ spec }) => (spec.network.flannel === 'none' ? 'flannel is off' : null)],
  [/^kube-proxy-arg:/, disabledBy('disable-kube-proxy')],
  [/^kube-scheduler-arg:/, disabledBy('disable-scheduler')],
  [/^kube-controller-manager-arg:/, disabledBy('disable-controller-manager')],
  [/^helm-(?:job-image|controller-arg)$/, disabledBy('disable-helm-controller')],
  [/^servicelb-namespace$/, withoutComponent('servicelb')],
  [/^default-local-storage-path$/, withoutComponent('local-storage')],
  [/^kube-apiserver-arg:audit-log-(?!path$)/, without('kube-apiserver-arg:audit-log-path')],
  [/^kube-apiserver-arg:oidc-(?!issuer-url$)/, without('kube-apiserver-arg:oidc-issuer-url')],
  [/^kubelet-arg:eviction-soft-grace-period$/, without('kubelet-arg:eviction-soft')],
]

const reasonsOf = (host: Host): ReadonlyMap<string, string | null> =>
  new Map(
    settingsIn(host.own)
      .map(settingNameOf)
      .map((name) => [
        name,
        DEPENDENCIES.map(([pattern, why]) => (pattern.test(name) ? why(host) : null)).find(
          (why) => why !== null,
        ) ?? null,
      ]),
  )

/** Warns about the k3s options and arguments that have no effect on any host that gets them. */
export const ineffectiveOptionWarningsOf = (spec: ClusterSpec): readonly Message[] => {
  const names = Object.keys(spec.nodes ?? {}).filter((host) => spec.nodes?.[host]?.options !== undefined)
  const servers = k3sOptionsFor(spec, 'server')
  const hosts = [undefined, ...names].flatMap((name) =>
    (['server', 'agent'] as const).map((role) =>
      reasonsOf({ spec, own: k3sOptionsFor(spec, role, name), servers }),
    ),
  )
  const reasons = new Map(hosts.flatMap((host) => [...host]))
  const effective = new Set(
    hosts.flatMap((host) => [...host].flatMap(([name, why]) => (why === null ? [name] : []))),
  )
  const ineffective = [...reasons].filter(([name]) => !effective.has(name))
  return [...Map.groupBy(ineffective, ([, why]) => why ?? '')].map(([why, settings]) =>
    createMessage('spec.option.no-effect', {
      names: settings
        .map(([name]) => name)
        .slice(0, 20)
        .join(', '),
      why,
    }),
  )
}
