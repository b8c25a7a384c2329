// The README's spec of three lines, with no edit but its hosts, judged by the applications.
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { codeBlocksOf, readPage } from '../docs/pages.ts'
import { findEntrances } from './applications/entrances.ts'
import { preloadImages } from './applications/images.ts'
import { skipWithoutApplications } from './applications/requirements.ts'
import { CLAIMS } from './applications/writes.ts'
import { parseStatedLosses } from './drover/application-operations.ts'
import { type ApplicationSite, openApplicationSite } from './drover/application-site.ts'
import { reachablePortsFrom } from './drover/port-probes.ts'
import { skipOrFail } from './skip-or-fail.ts'

const SPEC =
  codeBlocksOf(readPage('README.md'))
    .find(({ info }) => info === 'yaml')
    ?.body.join('\n') ?? ''
const isSkipped = skipOrFail() || skipWithoutApplications('short-spec')
const POLL = { timeout: 1_200_000, interval: 10_000 }

describe.skipIf(isSkipped)("the README's spec", () => {
  let site: ApplicationSite
  const volumeNodes = async (): Promise<readonly string[]> => {
    const path = `{.items[?(@.status.phase=="Bound")].spec.nodeAffinity..values[0]}`
    return (await site.tour.type(`kubectl get pv -o jsonpath='${path}'`)).trim().split(/\s+/)
  }
  const addHost = async (name: string): Promise<string> => {
    const host = await site.tour.lab.addHost({ name, k3sReal: true })
    await Promise.all([site.tour.laptop.trust(host), preloadImages(host, site.images)])
    return `root@${host.address}`
  }

  beforeAll(async () => {
    site = await openApplicationSite('short-spec', ['one', 'two', 'three'], { spec: SPEC })
  }, 1_800_000)
  afterAll(() => site.tour.close())

  test('runs DNS on several hosts, reserves memory, and backs up every claim by itself', async () => {
    const savedClaims = async () =>
      (
        JSON.parse(await site.tour.type('drover get volumes home -o json')) as {
          name: string
          backups: unknown[]
        }[]
      )
        .filter(({ backups }) => backups.length > 0)
        .map(({ name }) => name)
    await expect.poll(savedClaims, POLL).toEqual(expect.arrayContaining([...CLAIMS]))
    await site.type('drover get volumes home; drover status home || true')
    const dns = await site.type('kubectl get pods -n kube-system -l k8s-app=kube-dns -o name')
    expect(dns.trim().split('\n').length).toBeGreaterThan(1)
    const memory = await site.type(
      'kubectl get node two -o jsonpath="{.status.capacity.memory} {.status.allocatable.memory}"',
    )
    const [capacity, allocatable] = memory.split(' ').map((amount) => Number.parseInt(amount, 10))
    expect(capacity - allocatable).toBeGreaterThan(1024 * 1024)
  })

  test("the database's host loses power, and is replaced", async () => {
    const login = await addHost('four')
    const problems = await site.judge(async () => {
      await site.tour.lab.host('two').powerCut()
      await expect
        .poll(() => site.tour.type('drover status home || true'), POLL)
        .toContain('replace host two')
      const screen = await site.type(`drover replace host two --with ${login} --yes --wait`)
      return parseStatedLosses(screen, Date.now())
    })
    expect(problems).toEqual([])
  })

  test('a healthy host with a volume is dropped from the spec with a plain --yes', async () => {
    const [leaving] = await volumeNodes()
    await site.type(`drover add host ${await addHost('five')} --yes`)
    const running = await findEntrances(site.tour.lab)
    const names = running.map(({ host }) => host.name).filter((name) => name !== leaving)
    const problems = await site.judge(async () => {
      await site.type(`sed -i -E 's/names: \\[.*\\]/names: [${names.join(', ')}]/' home.yaml; cat home.yaml`)
      await site.type('drover apply -f home.yaml --yes --wait')
      await site.tour.lab.host(leaving).powerCut()
    })
    expect(problems).toEqual([])
    expect(await volumeNodes()).not.toContain(leaving)
    expect(await site.type('kubectl get nodes -o name')).not.toContain(leaving)
  })
})

describe.skipIf(isSkipped)('a running cluster on public addresses', () => {
  let site: ApplicationSite
  beforeAll(async () => {
    const spec = `${SPEC.replace('one, two, three', 'one')}
agents: { names: [two] }
network: { flannel: vxlan }
firewall: false
reserveMemory: false
shutdownGraceSeconds: false
workloadFailover: false`
    const bridges = [{ name: 'br0', address: '192.0.2.1/24' }]
    site = await openApplicationSite('public-defaults', ['one', 'two'], { spec, bridges })
  }, 1_800_000)
  afterAll(() => site.tour.close())

  test('gets its firewall and the other defaults, and its applications go on answering', async () => {
    const { lab } = site.tour
    const reached = () => reachablePortsFrom(lab.stranger, lab.host('one').address, [22, 80, 6443, 10_250])
    expect(await reached()).toEqual([22, 80, 6443, 10_250])
    const problems = await site.judge(async () => {
      await site.type("sed -i '/: false$/d' home.yaml; drover apply -f home.yaml --yes --wait")
    })
    expect(problems).toEqual([])
    expect(await reached()).toEqual([22, 80, 6443])
  })
})
