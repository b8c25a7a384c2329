import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ADDON_CHARTS, type AddonSpec, type ResolvedConfig } from '@drover/protocol'
import { findDroppedValues } from '@drover/protocol/inspections'
import { parseSpec } from '@drover/protocol/spec'
import { describe, expect, it } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'
import { desiredManifests } from '../../packages/coordinator/src/core/planner/addons/index.ts'
import { TRAEFIK_CHART_CHANGES } from '../../packages/coordinator/src/core/planner/upgrade/traefik-charts.ts'
import { buildHost } from '../kit/builders/host.ts'
import { buildPlannerInput } from '../kit/builders/planner-input.ts'
import { VALID_SPEC } from '../kit/builders/spec-errors.ts'
import { buildSpec } from '../kit/builders/spec.ts'

const HELLO = fileURLToPath(new URL('../fixtures/charts/hello', import.meta.url))
const CHARTS = process.env['HELM_CHARTS'] ?? ''
const TRAEFIK_CHARTS = process.env['K3S_TRAEFIK_CHARTS'] ?? ''
const hasHelm = spawnSync('helm', ['version']).error === undefined
if (!hasHelm) process.stdout.write("Helm charts: skipped, because helm isn't installed\n")
else if (CHARTS === '') process.stdout.write("pinned charts: skipped, because HELM_CHARTS isn't set\n")
if (hasHelm && TRAEFIK_CHARTS === '')
  process.stdout.write("k3s's Traefik charts: skipped, because K3S_TRAEFIK_CHARTS isn't set\n")

const helm = (args: readonly string[], input = ''): string => {
  const { status, stdout, stderr } = spawnSync('helm', args, { input, encoding: 'utf8', maxBuffer: 2 ** 26 })
  if (status !== 0) throw new Error(stderr)
  return stdout
}

/** Renders a chart with the values of the HelmChart that Drover writes for an add-on. */
const render = (folder: string, addon: AddonSpec, more: Partial<ResolvedConfig> = {}): string => {
  const { input } = buildPlannerInput({
    hosts: [buildHost({ name: 'one' })],
    spec: buildSpec({ addons: [addon] }),
  })
  const [file] = desiredManifests({ spec: input.spec, resolved: { ...input.resolved, ...more } })
  const { spec } = parse(file?.text ?? '') as { spec: { targetNamespace: string; valuesContent: string } }
  return helm(
    [
      'template',
      `drover-${addon.name}`,
      folder,
      '-n',
      spec.targetNamespace,
      '--kube-version',
      '1.36.2',
      '-f',
      '-',
    ],
    spec.valuesContent,
  )
}

describe.skipIf(!hasHelm)('values', () => {
  it('mean the same to Helm through a spec as in a values file', () => {
    const words =
      'off Yes NO y n on true null ~ 1_000 1_0.5 0644 089 0o17 0x1F 0X1f 0b11 -0x1 +1 1e3 1.10 .5 1. 1:30 _1 2026-01-02 1.2.3 = a'.split(
        ' ',
      )
    const values = `{ given: [${words.map((word) => `${word} , "${word}"`).join(', ')}] }`
    const { spec } = parseSpec(
      `${VALID_SPEC}addons: [{ name: hello, chart: 'https://example.com/a.tgz', values: ${values} }]`,
    )
    const givenIn = (objects: string): string | undefined => /given: .*/.exec(objects)?.[0]
    const direct = givenIn(helm(['template', HELLO, '-f', '-'], values))
    expect(direct).toContain(String.raw`[false,\"off\",true,\"Yes\"`)
    expect(givenIn(render(HELLO, spec?.addons?.[0] ?? { name: 'invalid' }))).toBe(direct)
  })
})

describe.skipIf(!hasHelm || CHARTS === '')('the pinned charts', () => {
  it.each(Object.entries(ADDON_CHARTS))("%s renders with Drover's values", (name, { chart, version }) => {
    expect(helm(['show', 'chart', join(CHARTS, chart)])).toContain(`\nversion: ${version}\n`)
    expect(render(join(CHARTS, chart), { name })).toMatch(/^kind: (?:Deployment|DaemonSet)$/m)
  })

  it("Traefik's pods have the label by which its removal is followed", () => {
    expect(render(join(CHARTS, 'traefik'), { name: 'traefik' })).toContain(
      'app.kubernetes.io/instance: drover-traefik-ingress',
    )
  })

  it('monitoring upgrades its CRDs once its version has changed', () => {
    const upgraded = { charts: { monitoring: { revision: 1, isUpgraded: true } } } as const
    const hasJob = (more = {}): boolean =>
      render(join(CHARTS, ADDON_CHARTS.monitoring.chart), { name: 'monitoring' }, more).includes(
        '-crds-upgrade',
      )
    expect([hasJob(), hasJob(upgraded)]).toEqual([false, true])
  })
})

type RenderedObject = {
  readonly kind: string
  readonly metadata: { readonly name: string }
  readonly spec: { readonly template: { readonly spec: { readonly containers: [{ args: string[] }] } } }
  readonly data?: object
}

/** Values for each row of the table, under the names that the earlier chart reads. */
const OLD_TRAEFIK_VALUES: readonly (readonly [earlier: number, later: number, values: string])[] = [
  [27, 34, 'ports: { web: { redirectTo: { port: websecure } } }'],
  [27, 34, 'certResolvers: { le: { email: me@lab.test, storage: /data/acme.json } }'],
  [34, 37, 'globalArguments: [--core.defaultRuleSyntax=v2]'],
  [37, 38, 'providers: { kubernetesGateway: { enabled: true, labelselector: a=b } }'],
  [38, 39, 'ports: { websecure: { middlewares: [login@file] } }'],
  [38, 39, 'ports: { web: { redirections: { entryPoint: { to: websecure, scheme: https } } } }'],
  [38, 39, 'ports: { websecure: { tls: { certResolver: le } } }'],
  [38, 39, 'ports: { websecure: { tls: { enabled: false } } }'],
  [39, 40, 'providers: { kubernetesIngressNginx: { enabled: true } }'],
  ...[
    'type: ClusterIP',
    'loadBalancerClass: lab.test/lb',
    'loadBalancerSourceRanges: [10.0.0.0/8]',
    'externalIPs: [10.0.0.9]',
    'ipFamilies: [IPv4]',
    'ipFamilyPolicy: SingleStack',
  ].flatMap((field) => [
    [39, 40, `service: { ${field} }`] as const,
    [
      39,
      40,
      `{ ports: { web: { expose: { lan: true } } }, service: { additionalServices: { lan: { ${field} } } } }`,
    ] as const,
  ]),
  ...[
    'general: { level: DEBUG }',
    'access: { enabled: true }',
    'access: { enabled: true, filters: { statuscodes: "400", retryattempts: true, minduration: 1s } }',
    'access: { enabled: true, fields: { general: { defaultmode: drop, names: { ClientHost: keep } } } }',
    'access: { enabled: true, fields: { headers: { defaultmode: keep } } }',
  ].map((logs) => [40, 41, `logs: { ${logs} }`] as const),
  [40, 41, 'providers: { file: { enabled: true, content: "http: { routers: {} }" } }'],
]

describe.skipIf(!hasHelm || TRAEFIK_CHARTS === '')("k3s's Traefik charts", () => {
  /** Returns the arguments, the Services' settings and the files that a chart gives Traefik, or Helm's error. */
  const settingsOf = (major: number, values: object): ReadonlySet<string> => {
    const folder = readdirSync(TRAEFIK_CHARTS).findLast((name) => name.startsWith(`${String(major)}.`))
    const args = ['template', 'traefik', join(TRAEFIK_CHARTS, folder ?? ''), '--kube-version', '1.36.2']
    const { stdout, stderr } = spawnSync('helm', [...args, '-f', '-'], {
      input: JSON.stringify(values),
      encoding: 'utf8',
    })
    const settings = parseAllDocuments(stdout, { uniqueKeys: false }).flatMap((document) => {
      const { kind, metadata, spec, data } = (document.toJS() ?? {}) as RenderedObject
      if (kind === 'Deployment') return spec.template.spec.containers[0].args
      const fields = { Service: spec, ConfigMap: data }[kind] ?? {}
      return Object.entries(fields).map((field) => `${metadata.name} ${JSON.stringify(field)}`)
    })
    return new Set([...settings, stderr].map((text) => text.toLowerCase()))
  }

  const withValue = (values: object, [key = '', ...rest]: readonly string[], value: unknown): object => ({
    ...values,
    [key]: rest.length === 0 ? value : withValue((Reflect.get(values, key) ?? {}) as object, rest, value),
  })

  it.each(OLD_TRAEFIK_VALUES)('from %i to %i, the advised names keep %s', (earlier, later, text) => {
    const values = parse(text) as object
    const moves = TRAEFIK_CHART_CHANGES.filter(({ major }) => major === later).flatMap((one) => one.moves)
    const dropped = findDroppedValues([values], moves)
    const working = settingsOf(earlier, values)
    const defaults = settingsOf(earlier, {})
    const isKept = (settings: ReadonlySet<string>): boolean =>
      working.difference(defaults).isSubsetOf(settings) &&
      (working.difference(defaults).size > 0 || defaults.difference(working).isDisjointFrom(settings))
    expect(isKept(settingsOf(later, values))).toBe(false)
    expect(dropped).not.toEqual([])
    if (dropped.some(({ to }) => to === null)) return

    const valueAt = (path: string): unknown =>
      path.split('.').reduce((at, key) => Reflect.get(at, key) as object, values)
    const both = dropped.reduce(
      (all, { from, to }) => withValue(all, to?.split('.') ?? [], valueAt(from) ?? 'LoadBalancer'),
      values,
    )
    expect(findDroppedValues([both], moves)).toEqual([])
    expect(settingsOf(earlier, both)).toEqual(working)
    expect(isKept(settingsOf(later, both))).toBe(true)
  })
})
