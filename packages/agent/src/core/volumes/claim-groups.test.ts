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

it.each(['node.kubernetes.io/not-ready', 'node.cloudprovider.kubernetes.io/uninitialized'])(
  'the taint %s rules out a Node, unless every Node has it as after a restore',
  (key) => {
    const placeWith = (taint: string, ...names: string[]) => {
      const spec = { unschedulable: false, taints: [{ key: taint, value: '', effect: 'NoSchedule' }] }
      const tainted = nodes.map((node) => (names.includes(node.metadata.name) ? { ...node, spec } : node))
      return place({ pods: [pod('db', ['a'])], nodes: tainted }, 'shop/a')[0]?.node
    }
    expect(placeWith(key, 'two', 'three')).toBeNull()
    expect(placeWith(key, 'one', 'two', 'three')).toBe('two')
    expect(placeWith('gpu', 'one', 'two', 'three')).toBeNull()
  },
)
