import { type Finding, formatMessage, type Json } from '@drover/protocol'
import { enrolThreeServersAndWorker, LARGE_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { enableInspections } from '@drover/test/kit/coordinator/inspecting-host.ts'
import { edgeSpecOf, ManyClusters } from '@drover/test/kit/coordinator/many-clusters.ts'
import { disconnectHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it, onTestFinished } from 'vitest'

const atVersion = (spec: string, version: string): string =>
  spec.replace('v1.36.2', version).replaceAll(/[0-9a-f]{64}/g, 'b'.repeat(64))

const NETWORKING = 'networking.k8s.io/v1beta1'
const RELEASES = {
  objects: [{ namespace: 'shop', release: 'web', apiVersion: NETWORKING, kind: 'ServiceCIDR', name: 'more' }],
  omitted: 0,
  unread: ['shop/torn'],
}
const request = (resource: string, removedIn: string, apiVersion = NETWORKING) => ({
  apiVersion,
  resource,
  removedIn,
})

describe('a cluster with three servers', () => {
  const fixture = useSite(enrolThreeServersAndWorker)

  it('only a minor upgrade names the Helm releases and clients that use its removed APIs', async () => {
    await fixture.approve(await fixture.forecast(LARGE_SPEC))
    await fixture.until('done')
    const requests: Readonly<Record<string, Json | Error>> = {
      'node-1': { requests: [request('endpoints', '', 'v1'), request('later', '1.38', 'a.k8s.io/v1beta1')] },
      'node-3': { requests: [request('ipaddresses', '1.37'), request('news', '1.37', 'b.k8s.io/v1beta1')] },
      'node-4': new Error('the API is down'),
    }
    const asked: string[] = []
    for (const { id, name } of fixture.site.hosts)
      enableInspections(fixture.coordinator, id, (topic) => {
        asked.push(topic)
        if (topic === 'helm-objects') return RELEASES
        if (topic === 'crd-use') return { crds: [] }
        if (topic === 'traefik-values') return { isConfigured: false, dropped: [] }
        return topic === 'deprecated-requests' ? requests[name] : new Error('not scripted')
      })

    await fixture.forecast(atVersion(LARGE_SPEC, 'v1.36.3'))
    expect(asked).not.toContain('helm-objects')
    expect(asked).not.toContain('deprecated-requests')

    const plan = await fixture.forecast(atVersion(LARGE_SPEC, 'v1.37.4'))
    const text = (plan.json['findings'] as Finding[]).map(({ said }) => formatMessage(said)).join('\n')
    expect(text).toContain(`Helm release shop/web has ServiceCIDR more in ${NETWORKING}`)
    expect(text).toContain('(use networking.k8s.io/v1), so Helm')
    expect(text).toContain("the record of Helm release shop/torn can't be decoded")
    expect(text).toContain(
      `on node-3, a client has requested ipaddresses in ${NETWORKING}, which Kubernetes v1.37 removed (use networking.k8s.io/v1)`,
    )
    expect(text).toContain('requested news in b.k8s.io/v1beta1')
    expect(text).toContain("the API clients of home couldn't be checked: on node-4, the API is down")
    expect(text).not.toMatch(/endpoints|a\.k8s\.io/)
    expect(await fixture.approve(plan)).toMatchObject({ status: 201 })
  })

  it("an upgrade to v1.37 is refused while Gateway API's CRDs are the user's, or can't be read", async () => {
    await fixture.approve(await fixture.forecast(LARGE_SPEC))
    await fixture.until('done')
    const name = 'tcproutes.gateway.networking.k8s.io'
    let answer: Json | Error = { crds: [{ name, release: '', isKept: false, count: 1, first: 'shop/db' }] }
    for (const { id } of fixture.site.hosts)
      enableInspections(fixture.coordinator, id, (topic) =>
        topic === 'crd-use' ? answer : new Error('not scripted'),
      )
    const warningsOf = async (more = ''): Promise<readonly string[]> => {
      const plan = await fixture.forecast(`${atVersion(LARGE_SPEC, 'v1.37.4')}${more}`)
      return (plan.json['findings'] as Finding[])
        .filter(({ said }) => formatMessage(said).includes('Gateway API'))
        .map(({ level, said }) => `${level} ${said.code}`)
    }
    expect(await warningsOf()).toEqual(['fatal finding.crds.taken'])
    expect(await warningsOf('\nserverOptions: { disable: [gateway-api-crd] }\n')).toEqual([])
    answer = new Error('the API is down')
    expect(await warningsOf()).toEqual(['fatal finding.not-inspected'])
    for (const host of fixture.site.hosts) await disconnectHost(fixture.coordinator, host)
    expect(await warningsOf()).toEqual(['fatal finding.not-inspected'])
  })
})

it('a rollout of a minor version has the same warnings and refusals', async () => {
  const fleet = await ManyClusters.create(2)
  onTestFinished(() => fleet.coordinator.remove())
  enableInspections(fleet.coordinator, fleet.site('edge-1').host.id, (topic) =>
    topic === 'helm-objects' ? RELEASES : new Error('not scripted'),
  )
  const flag = 'options: { kubelet-arg: [containerd=/run/containerd.sock] }\n'
  fleet.write('edge-1.yaml', atVersion(edgeSpecOf('edge-1'), 'v1.37.4'))
  fleet.write('edge-2.yaml', atVersion(edgeSpecOf('edge-2', flag), 'v1.37.4'))
  const { code, out, err } = await fleet.cli(['plan', '-f', fleet.folder])
  expect(out + err).toContain('Helm release shop/web has ServiceCIDR more')
  expect(out + err).toContain('Kubernetes v1.37 removed the kubelet flag containerd')
  expect(code).not.toBe(0)
})
