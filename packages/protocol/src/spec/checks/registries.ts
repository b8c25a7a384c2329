import { fileDestinationError, registriesPathOf } from '../../files/destination.ts'
import { createMessage } from '../../messages/format-message.ts'
import type { Message } from '../../message.ts'
import type { Finding } from '../../planner/plan.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import type { RegistriesSpec } from '../../resources/file-spec.ts'
import type { SpecIssue, SpecPath } from '../errors/spec-error.ts'
import { k3sOptionsFor } from '../options/options.ts'
import { fileRecipientsOf } from './files.ts'
import { registryLookupWarningsOf } from './registry-lookups.ts'

type Auth = NonNullable<RegistriesSpec['auths']>[string]
type Tls = NonNullable<NonNullable<NonNullable<RegistriesSpec['configs']>[string]>['tls']>

/** k3s also takes an endpoint without a scheme. */
const ENDPOINT = /^(?:https?:\/\/)?(?:[\w${][\w.${}:-]*|\[[0-9A-Fa-f:]+\](?::\d+)?)(?:\/\S*)?$/

const checkEndpoint = (path: SpecPath, url: string): readonly SpecIssue[] => {
  if (url.includes('@'))
    return [{ path, reason: "can't hold a login: put it under configs, as auth.username and auth.password" }]
  return ENDPOINT.test(url) && !/^(?!https?:)\w+:\//.test(url)
    ? []
    : [{ path, value: url, reason: 'must be a URL such as https://registry.example.org:5000' }]
}

const checkAuth = (cluster: string, path: SpecPath, auth: Auth = {}): readonly SpecIssue[] => [
  ...(['password', 'auth', 'identity_token'] as const)
    .filter((key) => !/^\$\{secret:[^}]+\}$/.test(auth[key] ?? '${secret:none}'))
    .map((key) => ({
      path: [...path, key],
      reason: `must refer to a named secret: store the value with drover secret set registry --cluster ${cluster}, and type ${key}: \${secret:registry}`,
    })),
  ...((auth.username === undefined) === (auth.password === undefined) || auth.identity_token !== undefined
    ? []
    : [{ path, reason: 'needs both username and password' }]),
]

const checkTls = (path: SpecPath, tls: Tls = {}): readonly SpecIssue[] => [
  ...(['ca_file', 'cert_file', 'key_file'] as const)
    .filter((key) => !/^\/.*$/.test(tls[key] ?? '/'))
    .map((key) => ({
      path: [...path, key],
      reason:
        'must be a path on the hosts, such as /etc/rancher/k3s/registry-ca.crt: deliver the file with files',
    })),
  ...((tls.cert_file === undefined) === (tls.key_file === undefined)
    ? []
    : [{ path, reason: 'needs both cert_file and key_file' }]),
]

const checkDestination = (spec: ClusterSpec): readonly SpecIssue[] =>
  fileRecipientsOf(spec).flatMap(({ options }) => {
    const file = registriesPathOf(options)
    const error = fileDestinationError(file, options)
    const reason = `can't be written to ${file}, which private-registry names: the path ${error ?? ''}`
    return error === undefined ? [] : [{ path: ['registries'], reason }]
  })

/** Checks the `registries` section. The errors never quote a password. */
export const checkRegistries = (spec: ClusterSpec): readonly SpecIssue[] => {
  if (spec.registries === undefined) return []
  const { mirrors = {}, configs = {}, auths = {} } = spec.registries
  return [
    ...checkDestination(spec),
    ...Object.entries(mirrors).flatMap(([name, mirror]) =>
      (mirror?.endpoint ?? []).flatMap((url, at) =>
        checkEndpoint(['registries', 'mirrors', name, 'endpoint', at], url),
      ),
    ),
    ...Object.entries(configs).flatMap(([name, config]) => [
      ...checkAuth(spec.cluster, ['registries', 'configs', name, 'auth'], config?.auth),
      ...checkTls(['registries', 'configs', name, 'tls'], config?.tls),
    ]),
    ...Object.entries(auths).flatMap(([name, auth]) =>
      checkAuth(spec.cluster, ['registries', 'auths', name], auth),
    ),
  ]
}

const idleEmbeddedRegistry = (spec: ClusterSpec): readonly Message[] => {
  const options = k3sOptionsFor(spec, 'server')
  const hasMirrors =
    Object.keys(spec.registries?.mirrors ?? {}).length > 0 ||
    spec.files?.some(({ path }) => path === registriesPathOf(options)) === true
  return options['embedded-registry'] === true && !hasMirrors ? [createMessage('finding.no-mirrors')] : []
}

/** Warns about registry settings that have no effect. */
export const registryWarningsOf = (spec: ClusterSpec): readonly Finding[] =>
  [...idleEmbeddedRegistry(spec), ...registryLookupWarningsOf(spec)].map((said) => ({
    level: 'asks',
    said,
    on: [],
  }))
