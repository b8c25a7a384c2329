import {
  type AddonSpec,
  EMPTY_MANIFEST,
  formatMessage,
  type HostFacts,
  type PlannerInput,
  remedyFor,
  textDigest,
} from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { applyPredictedEffects } from '../actions/apply-patch.ts'
import { planRound } from '../plan-round.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { checkChartChanges } from './check-chart-changes.ts'
import { checkRemovedAddons } from './check-addon-changes.ts'
import { desiredManifests } from './index.ts'
import { ADDON_REVISION, resolveCharts } from './resolve-charts.ts'

type Status = HostFacts['manifests'][string]

const WEB = { name: 'web', repository: 'https://charts.example.com', chart: 'web', version: '1.0.0' }
const OLD = 'a'.repeat(64)
const MINUTE = 60_000

/** Builds a running cluster whose server has the add-on's manifest, with this status. */
const clusterWith = (addon: AddonSpec, status: Partial<Status> = {}): PlannerInput => {
  const input = convergedPlannerInput(
    buildPlannerInput({ hosts: [buildHost({ name: 'one' })], spec: buildSpec({ addons: [addon] }) }).input,
  )
  const files = desiredManifests(input).map(
    ({ name, sha256 }) =>
      [name, { sha256, changed: false, applied: true, ready: true, said: null, ...status }] as const,
  )
  return withFacts(input, { [hostIdOf('one')]: { manifests: Object.fromEntries(files) } })
}

const objectsOf = (input: PlannerInput): unknown[] =>
  desiredManifests(input).map(({ text }): unknown => parse(text))

const roundOf = (input: PlannerInput, waitedMs?: number): string[] => {
  const waiting = waitedMs === undefined ? {} : { 'manifest@web': input.now - waitedMs }
  const { actions, waits } = planRound({ ...input, waiting })
  return [
    ...actions.map(({ kind }) => kind),
    ...waits.map(({ reason, limit }) => `${reason.code}${limit === 0 ? ' stops' : ''}`),
  ]
}

it('renders a private chart with its login in a file before it', () => {
  const auth = { username: 'me', password: 'reference' }
  const addon = { ...WEB, auth, ca: 'PEM', namespace: 'shop', bootstrap: true, timeout: '1h' }
  expect(objectsOf(clusterWith(addon))).toMatchObject([
    { type: 'kubernetes.io/basic-auth', metadata: { name: 'drover-web-login' }, stringData: auth },
    {
      spec: {
        repo: WEB.repository,
        chart: 'web',
        version: '1.0.0',
        targetNamespace: 'shop',
        repoCA: 'PEM',
        authSecret: { name: 'drover-web-login' },
        bootstrap: true,
        timeout: '60m',
      },
    },
  ])
  expect(
    objectsOf(clusterWith({ ...WEB, repository: 'oci://r.example.com/a/', auth: { secretName: 's' } })),
  ).toMatchObject([
    { spec: { chart: 'oci://r.example.com/a/web', dockerRegistrySecret: { name: 's' }, timeout: '15m' } },
  ])
})

describe("a chart that isn't ready", () => {
  const { now } = clusterWith(WEB)
  const failed = { job: '1', isStale: false }
  const unready = (chart: Status['chart'] & object, addon: AddonSpec = WEB): PlannerInput =>
    clusterWith(addon, { ready: false, said: 'no image', chart })

  it('stops the run that saw it fail, and gets a new job from a retry or a corrected spec', () => {
    expect(roundOf(unready({ failed }), 1)).toEqual(['wait.chart.failed stops'])
    expect(roundOf(unready({ failed }))).toEqual(['chart.restart'])
    expect(roundOf(unready({ failed: { ...failed, isStale: true } }), 1)).toEqual(['chart.restart'])
  })

  it("is rolled back after a failure or at its time limit, if the change is the run's own", () => {
    const rollsBack = ['chart.rollback', 'wait.chart.rolling-back']
    const changedAt = now - 15 * MINUTE
    expect(roundOf(unready({ changedAt, failed }), 14 * MINUTE)).toEqual(rollsBack)
    expect(roundOf(unready({ changedAt }), 15 * MINUTE)).toEqual(rollsBack)
    for (const [input, waited] of [
      [unready({ changedAt }), 14],
      [unready({ changedAt: now - 60 * MINUTE }), 15],
      [unready({ changedAt }, { ...WEB, rollback: false }), 15],
    ] as const)
      expect(roundOf(input, waited * MINUTE)).toEqual(['wait.manifest.why'])
  })

  it('stops the run instead if a new version may have migrated its claims, unless the spec asks for rollbacks', () => {
    const chart = { changedAt: now - 15 * MINUTE, mayHaveMigrated: true } as const
    expect(roundOf(unready({ ...chart, failed }), MINUTE)).toEqual(['wait.chart.has-data stops'])
    expect(roundOf(unready(chart), 14 * MINUTE)).toEqual(['wait.manifest.why'])
    expect(roundOf(unready(chart), 15 * MINUTE)).toEqual(['wait.chart.has-data stops'])
    expect(roundOf(unready(chart, { ...WEB, rollback: true }), 15 * MINUTE)).toContain('chart.rollback')
  })

  it('stops the run once the rollback works, and is only written again by a retry', () => {
    const chart = {
      rolledBack: { sha256: desiredManifests(clusterWith(WEB))[0]?.sha256 ?? '', said: 'no image' },
    }
    expect(roundOf(clusterWith(WEB, { sha256: OLD, chart, ready: false }), 1)).toEqual([
      'wait.chart.rolling-back',
    ])
    expect(roundOf(clusterWith(WEB, { sha256: OLD, chart }), 1)).toEqual(['wait.chart.rolled-back stops'])
    expect(roundOf(clusterWith(WEB, { sha256: OLD, chart }))).toEqual(['volume.keep'])
  })
})

it("Helm is made to keep a chart's claims before its file is replaced, except the discarded ones", () => {
  const installed = clusterWith(WEB, { sha256: OLD })
  const input = { ...installed, resolved: { ...installed.resolved, discardedClaims: ['web/cache'] } }
  const { actions } = planRound(input)
  expect(actions).toMatchObject([{ kind: 'volume.keep', params: { name: 'web', discarded: ['web/cache'] } }])
  expect(roundOf({ ...input, view: applyPredictedEffects(input.view, actions, input.now) })).toEqual([
    'manifests.set',
  ])

  const firstStepFor = (kind: string): string[] =>
    roundOf(
      clusterWith(
        { name: 'web', manifest: `{ apiVersion: v1, kind: ${kind}, metadata: { name: a } }` },
        { sha256: OLD },
      ),
    )
  expect([firstStepFor('HelmChart'), firstStepFor('Pod')]).toEqual([['volume.keep'], ['manifests.set']])
})

it("keeps Longhorn's manifest until its removal is confirmed", () => {
  const removing = (chart: Status['chart'] & object): string[] =>
    roundOf({ ...clusterWith({ name: 'longhorn' }, { chart }), spec: buildSpec({}) })
  expect([removing({ locked: true }), removing({})]).toEqual([['wait.chart.locked'], ['manifests.set']])
})

const changeOf = (input: PlannerInput, addons: AddonSpec[]): ResolveInput => ({
  ...input,
  spec: { ...input.spec, addons },
  approved: input.spec,
  previous: input.resolved,
  incarnation: 1,
  artifacts: {},
  followsAddresses: true,
})
const findingsOf = (change: ResolveInput): string =>
  [...checkChartChanges(change), ...checkRemovedAddons(change)]
    .map(({ level, said }) => `${level}: ${formatMessage(said)}; ${remedyFor(said) ?? ''}`)
    .join('\n')

const longhorn = (version: string): AddonSpec => ({ name: 'longhorn', version })

it.each<[AddonSpec, AddonSpec[], RegExp]>([
  [
    WEB,
    [{ ...WEB, version: '1.1.0' }],
    /^note: .* 1.0.0 to 1.1.0.*\nnote: .*helm show crds web --repo \S+ --version 1.1.0 /,
  ],
  [WEB, [{ ...WEB, version: '0.9.0' }], /^asks: add-on web goes back/],
  [WEB, [{ ...WEB, namespace: 'shop' }], /^fatal: .*can't move it to shop/],
  [WEB, [{ ...WEB, chart: 'other' }], /^asks: .*Changing it to other deletes/],
  [WEB, [{ ...WEB, repository: 'https://mirror.example.com' }], /^$/],
  [WEB, [], /^asks: .*its chart's objects. Namespace web/],
  [longhorn('1.10.2'), [longhorn('1.11.0')], /^note: /],
  [longhorn('1.10.2'), [{ name: 'longhorn' }], /^fatal: .*one minor version at a time.*newest 1.11 /],
  [longhorn('1.10.2'), [longhorn('1.10.1')], /^fatal: Longhorn can't go back/],
  [{ name: 'traefik' }, [], /^note: .*IngressRoutes.*\nasks: k3s's own Traefik returns/],
])('checks the change from %j to %j', (before, after, findings) => {
  expect(findingsOf(changeOf(clusterWith(before), after))).toMatch(findings)
})

it('checks a change against what Helm has installed, so that a mistake can be corrected', () => {
  expect(
    findingsOf(
      changeOf(clusterWith(WEB, { ready: false, chart: { installed: false } }), [
        { ...WEB, namespace: 'shop' },
      ]),
    ),
  ).toBe('')
  const failedUpgrade = clusterWith(longhorn('1.11.9'), { ready: false, chart: { version: '1.10.2' } })
  expect(findingsOf(changeOf(failedUpgrade, [longhorn('1.10.2')]))).toBe('')
})

describe('a new release of Drover', () => {
  const monitoring = { name: 'monitoring' }
  const approvedBefore = (input: PlannerInput, charts = {}): PlannerInput => ({
    ...input,
    resolved: { ...input.resolved, charts },
  })
  const resolved = (change: ResolveInput): PlannerInput => ({
    ...change,
    resolved: { ...clusterWith(monitoring).resolved, ...resolveCharts(change) },
  })

  it('renders an unchanged add-on as the older release did, and a changed one with a timeout and quotes', () => {
    const addon = { name: 'cert-manager', values: { a: 'off' } }
    const textAfter = (after: AddonSpec): string =>
      desiredManifests(resolved(changeOf(approvedBefore(clusterWith(addon)), [after])))[0]?.text ?? ''
    expect(textAfter(addon)).toMatch(/backOffLimit: 5\n {2}valuesContent:.*a: off\n$/s)
    expect(textAfter({ ...addon, values: { a: 'off', b: 1 } })).toMatch(/timeout: 15m.*a: "off"/s)
  })

  it("leaves a built-in add-on's files alone until a user applies the spec", () => {
    const before = approvedBefore(clusterWith(monitoring, { sha256: OLD }))
    const change = changeOf(before, [monitoring])
    expect(roundOf(before)).toEqual([])
    expect(roundOf(resolved({ ...change, followsAddresses: undefined }))).toEqual([])
    expect(roundOf(resolved(change))).toEqual(['volume.keep'])
  })

  it('shows a new pinned version in the plan, and upgrades the CRDs with it', () => {
    const before = approvedBefore(clusterWith(monitoring), { monitoring: { version: '87.0.0', revision: 1 } })
    const change = changeOf(before, [monitoring])
    expect(findingsOf(change)).toMatch(
      /^asks: .*from version 87.0.0 to .*default of this Drover release; to stay on it/,
    )
    expect(findingsOf({ ...change, followsAddresses: undefined })).toBe('')
    expect(
      [before, resolved(change)].map((input) => desiredManifests(input)[0]?.text.includes('upgradeJob')),
    ).toEqual([false, true])
  })
})

it("Helm may take back edited fields from a chart's next change on, but doesn't run for that alone", () => {
  const running = clusterWith(WEB)
  const charts = { web: { version: WEB.version, revision: ADDON_REVISION } }
  const earlier = { ...running, resolved: { ...running.resolved, charts } }
  const forcesConflicts = (addon: AddonSpec): boolean => {
    const change = changeOf(earlier, [addon])
    const resolved = { ...earlier.resolved, ...resolveCharts(change) }
    return desiredManifests({ spec: change.spec, resolved }).some(({ text }) =>
      text.includes('forceConflicts: true'),
    )
  }
  expect(forcesConflicts(WEB)).toBe(false)
  expect(forcesConflicts({ ...WEB, values: { replicas: 2 } })).toBe(true)
  expect(forcesConflicts({ ...WEB, version: '1.1.0' })).toBe(true)
  expect(forcesConflicts({ ...WEB, name: 'other' })).toBe(true)
})

describe('an add-on with managed: false', () => {
  const VOLUME = {
    name: 'data',
    manifest: '{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: a } }',
  }
  const handedOver = ({ name }: AddonSpec): AddonSpec => ({ name, managed: false })

  it.each([WEB, VOLUME, { name: 'longhorn' }])(
    'is handed over with a note, and no warning: $name',
    (addon) => {
      expect(findingsOf(changeOf(clusterWith(addon), [handedOver(addon)]))).toMatch(
        /^note: add-on \S+ keeps its objects[^\n]*$/,
      )
    },
  )

  it("has all its files deleted, also a built-in add-on's further ones", () => {
    const input = clusterWith({ name: 'cert-manager', email: 'me@lab.test' })
    const spec = { ...input.spec, addons: [{ name: 'cert-manager', managed: false }] }
    expect(planRound({ ...input, spec }).actions).toMatchObject([
      { params: { files: ['cert-manager', 'cert-manager-issuers'].map((name) => ({ name, sha256: null })) } },
    ])
  })

  it("doesn't keep the objects of a removed add-on whose name starts with its own", () => {
    const input = clusterWith({ ...VOLUME, name: 'monitoring-rules' })
    const spec = { ...input.spec, addons: [{ name: 'monitoring', managed: false }] }
    expect(planRound({ ...input, spec }).actions).toMatchObject([
      { params: { files: [{ name: 'monitoring-rules', sha256: textDigest(EMPTY_MANIFEST) }] } },
    ])
  })

  it('is handed over with a warning if its chart is from the cache, because the servers delete their copy', () => {
    const cached = { name: 'web', chart: `sha256:${OLD}` }
    expect(findingsOf(changeOf(clusterWith(cached), [handedOver(cached)]))).toMatch(
      /\nasks: the servers delete their copy .*kubectl -n kube-system edit helmchart drover-web$/,
    )
  })

  it("can't leave the spec until every server has deleted its files, as after a cancelled run", () => {
    const unfinished = { ...clusterWith(WEB), spec: buildSpec({ addons: [handedOver(WEB)] }) }
    expect(findingsOf(changeOf(unfinished, []))).toMatch(
      /^fatal: the hand-over of add-on web hasn't reached one/,
    )
    expect(findingsOf(changeOf(clusterWith(handedOver(WEB)), []))).toBe('')
  })

  it('is taken back with a warning', () => {
    expect(findingsOf(changeOf(clusterWith(handedOver(WEB)), [WEB]))).toMatch(
      /^asks: Drover installs add-on web again/,
    )
  })
})
