import { expect, it } from 'vitest'
import { PlacedPodSchema, PlacementNodeSchema } from '../kubernetes/placement.ts'
import { placeClaimGroups } from './claim-groups.ts'
import { ScalableSchema } from './claim-workloads.ts'

const volumesOf = (claims: string[]) =>
  claims.map((name) => ({ name, persistentVolumeClaim: { claimName: name } }))
const pod = (name: string, claims: string[], memory = '1Gi') =>
  PlacedPodSchema.parse({
    metadata: { namespace: 'shop', name },
    spec: {
      nodeName: 'one',
      volumes: volumesOf(claims),
      containers: [{ resources: { requests: { memory } } }],
    },
  })
const nodes = ['one', 'two', 'three'].map((name) =>
  PlacementNodeSchema.parse({ metadata: { name }, status: { allocatable: { memory: '3Gi' } } }),
)
const localClaims = new Set(['shop/a', 'shop/b', 'shop/c'])
const place = (objects: object, ...claims: string[]) =>
  placeClaimGroups(
    { pods: [], workloads: [], nodes, localClaims, ...objects },
    { claims, nodes: ['two', 'three'] },
  )

it('groups the local claims that pods share, and leaves out a network volume', () => {
  const pods = [pod('db', ['a', 'b', 'nfs']), pod('archiver', ['b', 'c']), pod('web', ['nfs'], '3Gi')]
  expect(place({ pods }, 'shop/a', 'shop/c')).toMatchObject([
    { claims: ['shop/a', 'shop/b', 'shop/c'], node: 'two' },
  ])
})

it('counts the pods of earlier groups against the room on a Node', () => {
  const pods = ['a', 'b', 'c'].map((name) => pod(name, [name], '2Gi'))
  expect(place({ pods }, ...localClaims).map(({ node }) => node)).toEqual(['two', 'three', null])
})

it("awaits a pod that isn't ready or created yet, and none for an unused claim", () => {
  const web = {
    metadata: { namespace: 'shop', name: 'web' },
    spec: { template: { spec: { volumes: volumesOf(['b']) } } },
  }
  const objects = {
    pods: [pod('db', ['a'])],
    workloads: [{ kind: 'Deployment', ...ScalableSchema.parse(web) }],
  }
  expect(place(objects, ...localClaims).map(({ unready }) => unready)).toEqual([
    "pod shop/db isn't ready",
    'Deployment shop/web has no pod yet',
    null,
  ])
  expect(place(objects, ...localClaims).map(({ isUnused }) => isUnused)).toEqual([undefined, undefined, true])
})

const NOT_READY = 'node.kubernetes.io/not-ready'
const UNINITIALIZED = 'node.cloudprovider.kubernetes.io/uninitialized'
const ALL = ['one', 'two', 'three']

it.each([
  ['no Node is initialised yet, as after a restore', { keys: [UNINITIALIZED, NOT_READY], names: ALL }, 'two'],
  ['only the new Nodes are uninitialised', { keys: [UNINITIALIZED], names: ['two', 'three'] }, null],
  ['the new Nodes are NotReady', { keys: [NOT_READY], names: ['two', 'three'] }, null],
  ['all Nodes have become NotReady', { keys: [NOT_READY], names: ALL }, null],
  ['uninitialised Nodes have a lasting taint', { keys: [UNINITIALIZED, 'gpu'], names: ALL }, null],
])('chooses a Node by its taints if %s', (_, { keys, names }, expected) => {
  const spec = { unschedulable: false, taints: keys.map((key) => ({ key, value: '', effect: 'NoSchedule' })) }
  const tainted = nodes.map((node) => (names.includes(node.metadata.name) ? { ...node, spec } : node))
  expect(place({ pods: [pod('db', ['a'])], nodes: tainted }, 'shop/a')[0]?.node).toBe(expected)
})
