import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ADDON_CHARTS, type AddonSpec, type ResolvedConfig } from '@drover/protocol'
import { parseSpec } from '@drover/protocol/spec'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { desiredManifests } from '../../packages/coordinator/src/core/planner/addons/index.ts'
import { buildHost } from '../kit/builders/host.ts'
import { buildPlannerInput } from '../kit/builders/planner-input.ts'
import { VALID_SPEC } from '../kit/builders/spec-errors.ts'
import { buildSpec } from '../kit/builders/spec.ts'

const HELLO = fileURLToPath(new URL('../fixtures/charts/hello', import.meta.url))
const CHARTS = process.env['HELM_CHARTS'] ?? ''
const hasHelm = spawnSync('helm', ['version']).error === undefined
if (!hasHelm) process.stdout.write("Helm charts: skipped, because helm isn't installed\n")
else if (CHARTS === '') process.stdout.write("pinned charts: skipped, because HELM_CHARTS isn't set\n")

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
