import type { ClusterSpec, HostTraits } from '@drover/protocol'
import { BARE_HOST_FACTS, buildHost } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'
import { runPreflight } from '../preflight/preflight.ts'
import { checkAddonChanges } from './check-addon-changes.ts'
import { desiredManifests } from './index.ts'

type Patch = Partial<ClusterSpec>

const TAINT = { key: 'only', value: 'control', effect: 'NoSchedule' } as const
const EXCLUDED = { 'node.kubernetes.io/exclude-from-external-load-balancers': 'true' }
const TOLERANT = { global: { tolerations: [{ operator: 'Exists' }] } }
const TOOLS = { iscsid: true, nfs: true, multipathd: false }

const inputFor = (patch: Patch, traits: HostTraits = {}) =>
  buildPlannerInput({
    hosts: ['one', 'two', 'three'].map((name, at) =>
      buildHost({ name, ip: `10.0.0.1${String(at)}`, measured: { traits }, facts: BARE_HOST_FACTS }),
    ),
    spec: buildSpec({
      servers: { names: ['one'], count: 1 },
      agents: { names: ['two', 'three'] },
      ...patch,
    } as Patch),
  }).input

const findingsFor = (patch: Patch, traits?: HostTraits): string[] => {
  const input = inputFor(patch, traits)
  const usual = new Set(runPreflight(inputFor({})).map(({ said }) => said.code))
  const all = [...checkAddonChanges({ spec: input.spec }), ...runPreflight(input)]
  return [
    ...new Set(
      all
        .filter(({ said }) => !usual.has(said.code))
        .map(({ level, said }) => `${level} ${said.code.slice(8)}`),
    ),
  ]
}

const valuesFor = (name: string, patch: Patch): unknown => {
  const file = desiredManifests(inputFor(patch)).find((one) => one.name === name)
  return parse((parse(file?.text ?? '') as { spec: { valuesContent: string } }).spec.valuesContent)
}

const monitoring = { name: 'monitoring', values: { alertmanager: {} } }
const metallb = { name: 'metallb', pool: ['10.0.0.100-10.0.0.150'] }
const noLocal = { options: { disable: ['local-storage'] } }
const allTainted = {
  servers: { names: ['one'], count: 1, taints: [TAINT] },
  nodes: { two: { taints: [TAINT] }, three: { taints: [TAINT] } },
}
const kubeVip = {
  name: 'lb',
  manifest: 'apiVersion: v1\nkind: Pod\nmetadata: { name: a }\nenv:\n- name: svc_enable\n  value: "true"\n',
}

it.each([
  [
    { addons: [metallb, { name: 'longhorn' }, monitoring, { name: 'cert-manager', email: 'a@drover.dev' }] },
    [],
  ],
  [{ addons: [{ name: 'metallb' }] }, ['asks metallb-no-pool']],
  [
    { addons: [{ name: 'metallb', pool: ['10.0.0.100-10.0.0.150', '10.0.0.128/28'] }] },
    ['fatal pools-overlap'],
  ],
  [
    {
      addons: [metallb],
      servers: { names: ['one'], count: 1, labels: EXCLUDED },
      agents: { names: ['two'], labels: EXCLUDED },
    },
    ['asks metallb-excluded'],
  ],
  [{ addons: [kubeVip] }, ['asks two-load-balancers']],
  [{ addons: [kubeVip], options: { disable: ['servicelb'] } }, []],
  [{ addons: [{ name: 'cert-manager', email: 'you@example.com' }] }, ['fatal example-email']],
  [
    { addons: [{ name: 'cert-manager', email: 'a@drover.dev' }], options: { disable: ['traefik'] } },
    ['asks issuers-no-ingress'],
  ],
  [{ addons: [{ name: 'monitoring' }] }, ['note monitoring-no-receiver']],
  [{ addons: [monitoring, { name: 'longhorn' }], ...noLocal }, ['fatal monitoring-before-longhorn']],
  [{ addons: [monitoring], ...noLocal }, ['asks monitoring-no-class']],
  [{ addons: [{ name: 'longhorn' }], ...allTainted }, ['fatal addon-tainted']],
  [{ addons: [{ name: 'longhorn', values: TOLERANT }], ...allTainted }, ['asks longhorn-tainted']],
  [
    {
      addons: [{ name: 'longhorn', values: { ...TOLERANT, defaultSettings: { taintToleration: ':' } } }],
      ...allTainted,
    },
    [],
  ],
  [{ addons: [{ name: 'traefik', values: { tolerations: [{ operator: 'Exists' }] } }], ...allTainted }, []],
])('checks the settings of the built-in add-ons: %j', (patch, expected) => {
  expect(findingsFor(patch as Patch)).toEqual(expected)
})

it.each([
  ['traefik', { foreignIngressClass: true }, 'fatal ingress-class-taken'],
  ['longhorn', { volumeTools: { ...TOOLS, freeMb: 100_000, sizeMb: 500_000 } }, 'asks longhorn-room'],
  ['longhorn', { volumeTools: { ...TOOLS, encryption: false } }, 'asks longhorn-encryption'],
  ['longhorn', { volumeTools: { ...TOOLS, initiator: null } }, 'asks iscsi-unnamed'],
  ['longhorn', { volumeTools: { ...TOOLS, initiator: 'iqn.same' } }, 'asks iscsi-cloned'],
])('checks the hosts for add-on %s: %j', (name, traits, expected) => {
  expect(findingsFor({ addons: [{ name }] } as Patch, traits)).toEqual([expected])
})

it("an example address that the cluster already has doesn't block other changes", () => {
  const spec = buildSpec({ addons: [{ name: 'cert-manager', email: 'you@example.com' }] })
  expect(checkAddonChanges({ spec, approved: spec })).toEqual([])
})

it("limits Prometheus's size, keeps it on Longhorn, and drops the series that the kubelet repeats", () => {
  expect(valuesFor('monitoring', { addons: [{ name: 'longhorn' }, monitoring] } as Patch)).toMatchObject({
    prometheus: {
      prometheusSpec: {
        retentionSize: '8GiB',
        storageSpec: { volumeClaimTemplate: { spec: { storageClassName: 'longhorn' } } },
      },
    },
    kubelet: {
      serviceMonitor: {
        metricRelabelings: [
          { action: 'drop', regex: expect.stringContaining('(apiserver|etcd)_') as string },
        ],
      },
    },
  })
})

it("Prometheus selects every rule and monitor, and doesn't alert on personal kubeconfigs, from revision 2", () => {
  const input = inputFor({ addons: [monitoring] } as Patch)
  const textAt = (revision: number): string =>
    desiredManifests({ ...input, resolved: { ...input.resolved, charts: { monitoring: { revision } } } })[0]
      ?.text ?? ''
  expect(valuesFor('monitoring', { addons: [monitoring] } as Patch)).toMatchObject({
    prometheus: {
      prometheusSpec: {
        ruleSelectorNilUsesHelmValues: false,
        serviceMonitorSelectorNilUsesHelmValues: false,
      },
    },
    defaultRules: { disabled: { KubeClientCertificateExpiration: true } },
  })
  expect(textAt(1)).not.toMatch(/NilUsesHelmValues|defaultRules/)
})

it('Traefik tolerates the taints of the only role that has its ports open', () => {
  const firewall = { admins: ['10.0.0.0/24'], expose: [{ ports: ['ingress'], to: 'anyone', on: 'servers' }] }
  expect(
    valuesFor('traefik', { addons: [{ name: 'traefik' }], ...allTainted, firewall } as unknown as Patch),
  ).toMatchObject({
    tolerations: [{ key: 'only', operator: 'Exists', effect: 'NoSchedule' }],
  })
})

it("a host that is tainted under nodes doesn't count for a Longhorn replica", () => {
  expect(
    valuesFor('longhorn', { addons: [{ name: 'longhorn' }], nodes: { two: { taints: [TAINT] } } } as Patch),
  ).toMatchObject({
    defaultSettings: { defaultReplicaCount: 2 },
  })
})

it("Longhorn gets the kubelet's root-dir if all hosts have the same", () => {
  const options = { 'kubelet-arg': ['root-dir=/srv/kubelet'] }
  const patch = { addons: [{ name: 'longhorn' }] }
  expect(valuesFor('longhorn', { ...patch, options } as Patch)).toMatchObject({
    csi: { kubeletRootDir: '/srv/kubelet' },
  })
  expect(valuesFor('longhorn', { ...patch, nodes: { two: { options } } } as Patch)).not.toHaveProperty('csi')
})

it('MetalLB gives out no address that ends in .0 or .255', () => {
  const [pool] = parseAllDocuments(desiredManifests(inputFor({ addons: [metallb] } as Patch))[1]?.text ?? '')
  expect(pool?.toJS()).toMatchObject({ spec: { avoidBuggyIPs: true } })
})
