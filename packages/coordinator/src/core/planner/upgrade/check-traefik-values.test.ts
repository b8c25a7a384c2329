import { type ClusterSpec, formatMessage } from '@drover/protocol'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import type { PlanIntent } from '../plan-check.ts'
import { checkTraefikValuesInSpec, TRAEFIK_VALUES_CHECK } from './check-traefik-values.ts'

/** Plans a change to version `to` for servers that run the versions `from`. */
const intentOf = (from: string, to: string, more: Partial<ClusterSpec> = {}): PlanIntent => {
  const spec = buildSpec({ k3s: { version: `v${to}+k3s1`, origin: 'release' }, ...more })
  const servers = from.split(' ')
  const hosts = servers.map(
    (one) => [one, { own: { k3s: { wasActive: true, runs: `v${one}+k3s1` } } }] as const,
  )
  return {
    kind: 'spec',
    spec,
    approved: { spec, resolved: { roles: Object.fromEntries(servers.map((one) => [one, 'server'])) } },
    view: { hosts: Object.fromEntries(hosts) },
  } as unknown as PlanIntent
}

const findingsFor = (from: string, to: string, valuesContent: string): string => {
  const metadata = { name: 'traefik', namespace: 'kube-system' }
  const config = {
    apiVersion: 'helm.cattle.io/v1',
    kind: 'HelmChartConfig',
    metadata,
    spec: { valuesContent },
  }
  const addons = [{ name: 'tuning', manifest: JSON.stringify(config) }]
  return checkTraefikValuesInSpec(intentOf(from, to, { addons }))
    .map(({ level, said }) => `${level} ${formatMessage(said)}`)
    .join('\n')
}

const LOGIN = 'middlewares: [login@file]'

it.each([
  [
    '1.35.1',
    '1.35.2',
    `ports: { lan: { ${LOGIN} } }`,
    'ports.lan.middlewares (now ports.lan.http.middlewares)',
  ],
  ['1.35.1', '1.35.2', `ports: { a: { ${LOGIN}, http: { middlewares: [b] } } }`, 'ports.a.middlewares (now'],
  ['1.33.9', '1.34.2', `ports: { a: { http: { ${LOGIN} } } }`, '(now ports.a.middlewares)'],
  ['1.36.1', '1.36.2', 'service: { type: ClusterIP }', 'service.type (now service.spec.type)'],
  ['1.36.1', '1.36.2', 'service: { additionalServices: { lan: {} } }', 'additionalServices.lan.spec.type)'],
  ['1.35.1', '1.36.3', 'service: { externalIPs: [10.0.0.9] }', '(now service.spec.externalIPs)'],
  [
    '1.36.3',
    '1.37.4',
    'logs: { access: { filters: { minduration: 1s } } }',
    'accessLog.filters.minDuration)',
  ],
  ['1.36.3', '1.37.0', 'providers: { file: { content: "http: {}" } }', 'providers.file.content'],
])('the change from %s to %s is refused with the values %s', (from, to, values, named) => {
  expect(findingsFor(from, to, values)).toMatch(/^fatal [^\n]*$/)
  expect(findingsFor(from, to, values)).toContain(named)
})

it.each([
  ['1.35.1', '1.35.2', `ports: { a: { ${LOGIN}, http: { middlewares: [b, login@file] } } }`],
  ['1.35.1', '1.35.2', 'ports: { websecure: { middlewares: [], tls: { enabled: true, options: "" } } }'],
  ['1.35.2', '1.35.3', `ports: { a: { ${LOGIN} } }`],
  [
    '1.36.1',
    '1.36.2',
    'service: { type: LoadBalancer, additionalServices: { a: { spec: { type: NodePort } } } }',
  ],
  ['1.33.13', '1.34.5', 'service: { spec: { type: ClusterIP } }'],
  ['1.37.9', '1.37.9', 'deployment: { replicas: 2 }'],
])('the change from %s to %s keeps the values %s', (from, to, values) =>
  expect(findingsFor(from, to, values)).toBe(''),
)

it.each([
  ['1.36.8', '1.36.9'],
  ['1.37.4', '1.38.0'],
  ['1.36.9', '1.37.4'],
  ['1.31.14', '1.32.4'],
])(
  "the change from %s to %s has a chart that Drover doesn't know, and warns if there are values",
  (from, to) => {
    expect(findingsFor(from, to, 'deployment: { replicas: 2 }')).toMatch(/^asks Drover hasn't compared/)
    expect(findingsFor(from, to, '')).toBe('')
  },
)

it('the cluster is asked only before the first server gets a release with another or an unknown chart', () => {
  const levelOf = (intent: PlanIntent): string | undefined => {
    const params = TRAEFIK_VALUES_CHECK.params(intent)
    return params === null ? 'unasked' : TRAEFIK_VALUES_CHECK.ifUnanswered?.(params)
  }
  expect(levelOf(intentOf('1.36.1', '1.36.2'))).toBe('fatal')
  expect(levelOf(intentOf('1.36.8', '1.36.9'))).toBe('asks')
  expect(levelOf(intentOf('1.36.2', '1.36.3'))).toBe('unasked')
  expect(levelOf(intentOf('1.36.1 1.36.2', '1.36.2'))).toBe('unasked')
  expect(levelOf(intentOf('1.36.1', '1.36.2', { serverOptions: { disable: ['traefik'] } }))).toBe('unasked')
})
