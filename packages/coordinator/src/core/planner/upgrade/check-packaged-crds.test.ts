import { type ClusterSpec, formatMessage, type HostId, remedyFor } from '@drover/protocol'
import type { InspectionReport } from '@drover/protocol/inspections'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import type { PlanIntent } from '../plan-check.ts'
import { DROPPED_CRDS_CHECK, GATEWAY_CRDS_CHECK } from './check-packaged-crds.ts'

type Crd = InspectionReport<'crd-use'>['crds'][number]

const specOf = (version: string, ...disable: string[]): ClusterSpec =>
  buildSpec({ k3s: { version: `v${version}+k3s1`, origin: 'release' }, serverOptions: { disable } })

const crd = (name: string, more: Partial<Crd> = {}): Crd => ({
  name,
  release: 'traefik-crd',
  isKept: false,
  count: 2,
  first: 'shop/web',
  ...more,
})

/** Plans a change of a cluster with these CRDs, whose server runs the approved version unless it is given. */
const check = (
  [approved, spec, running = approved]: [ClusterSpec, ClusterSpec, ClusterSpec?],
  all: Crd[],
) => {
  const { version } = running.k3s
  const intent = {
    kind: 'spec',
    spec,
    approved: { spec: approved, resolved: { roles: { one: 'server' } } },
    view: { hosts: { one: { own: { k3s: { wasActive: true, runs: version } } } } },
  } as unknown as PlanIntent
  return [DROPPED_CRDS_CHECK, GATEWAY_CRDS_CHECK]
    .flatMap(({ params, findings }) => {
      const crds = all.filter(({ name }) => params(intent)?.names.includes(name))
      return findings([{ server: 'one' as HostId, report: { crds } }], { input: { spec } } as never)
    })
    .map(({ level, said }) => `${level} ${formatMessage(said)}: ${remedyFor(said) ?? ''}`)
}

const MIDDLEWARES = 'middlewares.traefik.containo.us'
const POLICIES = 'backendtlspolicies.gateway.networking.k8s.io'

it("the upgrade to Traefik 3 is refused while Traefik's old group has objects, also after it was cancelled", () => {
  const crds = [crd(MIDDLEWARES), crd('tlsoptions.traefik.containo.us', { count: 0, first: '' })]
  const refusal =
    /^fatal .*: middlewares \(shop\/web and 1 more\): .* kubectl get middlewares\.traefik\.containo\.us -A/
  expect(check([specOf('1.31.14'), specOf('1.32.4')], crds)).toEqual([expect.stringMatching(refusal)])
  expect(check([specOf('1.32.4'), specOf('1.32.4'), specOf('1.31.14')], crds)).toHaveLength(1)
  expect(check([specOf('1.32.1'), specOf('1.32.4')], crds)).toHaveLength(1)
})

it.each<[string, string, Crd]>([
  ['the old group stays', '1.31.14', crd(MIDDLEWARES)],
  ['the old group has no objects', '1.32.4', crd(MIDDLEWARES, { count: 0 })],
  ["the old group isn't from k3s", '1.32.4', crd(MIDDLEWARES, { release: '' })],
  ['Helm keeps the old group', '1.32.4', crd(MIDDLEWARES, { isKept: true })],
])('an upgrade is allowed if %s', (_title, version, found) => {
  expect(check([specOf('1.31.8'), specOf(version)], [found])).toEqual([])
})

it('an upgrade to a release with an older chart is refused if that lacks a CRD in use', () => {
  expect(check([specOf('1.33.8'), specOf('1.34.2')], [crd(POLICIES)])).toEqual([
    expect.stringMatching(/^fatal .* would delete their objects: backendtlspolicies/),
  ])
  expect(check([specOf('1.33.8'), specOf('1.34.4')], [crd(POLICIES)])).toEqual([])
})

it("k3s takes over Gateway API's CRDs only if they are its own, handed over, or unused", () => {
  const upgrade = (found: Crd) => check([specOf('1.36.3', 'traefik'), specOf('1.37.0', 'traefik')], [found])
  expect(upgrade(crd(POLICIES, { release: 'envoy' }))).toEqual([
    expect.stringMatching(/^fatal .* add gateway-api-crd to disable .* kubectl annotate crd backendtls/),
  ])
  expect(upgrade(crd(POLICIES, { release: '', count: 0 }))).toEqual([expect.stringMatching(/^note /)])
  expect(upgrade(crd(POLICIES))).toEqual([])
  expect(upgrade(crd(POLICIES, { release: 'gateway-api-crd' }))).toEqual([])
})

it('the takeover is checked whenever the chart is about to run for the first time', () => {
  const crds = [crd(POLICIES, { release: '' })]
  expect(check([specOf('1.37.0', 'gateway-api-crd'), specOf('1.37.0')], crds)).toHaveLength(1)
  expect(check([specOf('1.37.0'), specOf('1.37.0'), specOf('1.36.3')], crds)).toHaveLength(1)
  expect(check([specOf('1.37.0'), specOf('1.37.1')], crds)).toEqual([])
})

it("from v1.38 on, the chart is refused while any CRD isn't its own, because it could never be installed", () => {
  const enable = (found: Crd) => check([specOf('1.38.0', 'gateway-api-crd'), specOf('1.38.0')], [found])
  const refusal = expect.stringMatching(
    /^fatal .*can't install.* kubectl label crd .*managed-by=Helm.*release-namespace=kube-system/,
  ) as string
  expect(enable(crd(POLICIES, { release: '', count: 0 }))).toEqual([refusal])
  expect(enable(crd(POLICIES))).toEqual([refusal])
  expect(enable(crd(POLICIES, { release: 'gateway-api-crd' }))).toEqual([])
})
