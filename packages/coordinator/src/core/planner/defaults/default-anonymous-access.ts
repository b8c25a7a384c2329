// k3s stops turning anonymous access to the API off once kube-apiserver has an authentication config. Unless that
// file decides it, the plan adds the flag that k3s would have passed.
import { type ClusterSpec, createMessage } from '@drover/protocol'
import { configWithAnonymousDefault, hostSettingsOf } from '@drover/protocol/spec'
import { targetRolesOf } from '../cluster-state/role-changes.ts'
import { finding } from '../finding.ts'
import {
  type Choices,
  type DefaultsInput,
  mayAddDefaults,
  NO_CHOICES,
  plannedHostsOf,
} from './defaults-input.ts'

type Options = ClusterSpec['serverOptions']

export const chooseAnonymousAccess = (input: DefaultsInput): Choices => {
  const { spec, approved } = input
  const roles = targetRolesOf(input.resolved)
  const servers = plannedHostsOf(input).flatMap(({ id, name }) => (roles[id] === 'server' ? name : []))
  const openIn = (one: ClusterSpec): readonly string[] =>
    servers.filter((name) => configWithAnonymousDefault(one, name) !== null)
  const open = openIn(spec)
  const path = open[0] === undefined ? null : configWithAnonymousDefault(spec, open[0])
  if (path === null) return NO_CHOICES

  // Closing an API that is open already restarts its servers, so that waits like any other new default.
  const isOpenAlready = approved === undefined || openIn(approved).length > 0
  if (isOpenAlready && !mayAddDefaults(input))
    return { values: [], findings: [finding('asks', createMessage('finding.anonymous-default', { path }))] }

  // The flag goes to the role if it can, so that a later server gets it too. A host's own arguments may
  // replace those of its role.
  const serverOptions = open.length === servers.length ? withFlag(spec.serverOptions) : spec.serverOptions
  const nodes = openIn({ ...spec, serverOptions }).map((name) => {
    const settings = hostSettingsOf(spec, name)
    return [name, { ...settings, options: withFlag(settings.options ?? {}) }] as const
  })
  return {
    values: [
      { path: ['serverOptions'], value: serverOptions },
      ...(nodes.length === 0
        ? []
        : [{ path: ['nodes'], value: { ...spec.nodes, ...Object.fromEntries(nodes) } }]),
    ],
    findings: [finding('note', createMessage('default.anonymous', { path }))],
  }
}

const withFlag = (options: Options): Options => {
  const key = 'kube-apiserver-arg' in options ? 'kube-apiserver-arg' : 'kube-apiserver-arg+'
  return { ...options, [key]: [...[options[key] ?? []].flat().map(String), 'anonymous-auth=false'] }
}
