import { describe, expect, it } from 'vitest'
import {
  withoutTransientResources,
  countObjects,
  describeMissingObjects,
  resourceOfKey,
} from './object-counts.ts'

describe('resourceOfKey', () => {
  it.each<[string, string | null]>([
    ['/registry/configmaps/kube-system/coredns', 'configmaps'],
    ['/registry/namespaces/default', 'namespaces'],
    ['/registry/services/specs/default/kubernetes', 'services/specs'],
    ['/registry/services/endpoints/default/kubernetes', 'services/endpoints'],
    ['/registry/k3s.cattle.io/addons/kube-system/ccm', 'k3s.cattle.io/addons'],
    ['/registry/apiregistration.k8s.io/apiservices/v1.', 'apiregistration.k8s.io/apiservices'],
    ['/registry/health', null],
    ['/registry/k3s.cattle.io/addons', null],
    ['/bootstrap/0a1b2c', null],
    ['compact_rev_key', null],
  ])('resourceOfKey returns the Kubernetes resource, if any, of the etcd key %s', (key, resource) =>
    expect(resourceOfKey(key)).toBe(resource),
  )
})

it('counts objects by resource, excluding expiring ones', () => {
  const keys = [
    '/registry/secrets/a/1',
    '/registry/configmaps/a/1',
    '/registry/configmaps/b/1',
    '/registry/events/a/1',
    '/registry/masterleases/10.0.0.11',
    '/registry/health',
  ]
  expect(countObjects(keys)).toEqual({ configmaps: 2, secrets: 1 })
})

it('describeMissingObjects lists only resources whose count fell, with the old and new count', () => {
  expect(
    describeMissingObjects({ configmaps: 12, secrets: 3, pods: 4 }, { configmaps: 11, secrets: 5 }),
  ).toEqual(['configmaps: 12 before, 11 now', 'pods: 4 before, 0 now'])
})

it('drops the counts of transient resources such as pods and leases', () => {
  expect(withoutTransientResources({ configmaps: 1, leases: 4, pods: 2, 'services/endpoints': 1 })).toEqual({
    configmaps: 1,
  })
})
