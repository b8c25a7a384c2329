import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { preloadImages } from './applications/images.ts'
import { skipWithoutApplications } from './applications/requirements.ts'
import { type ApplicationSite, openApplicationSite } from './drover/application-site.ts'
import { typeAndAgree } from './drover/walkthrough.ts'
import { skipOrFail } from './skip-or-fail.ts'

const COMMENT = '# The cellar, left of the boiler'
/** An edit that the user hasn't applied. */
const EDIT = 'relay: true'
/** On a lab host, /var/lib/rancher is a mount point. */
const LEFTOVERS = `ls -d /opt/drover /etc/drover /var/lib/drover /var/lib/kubelet /usr/local/bin/k3s
  find /var/lib/rancher -mindepth 1
  systemctl list-unit-files --no-legend 'k3s*' 'drover*'`

describe.skipIf(skipOrFail() || skipWithoutApplications('grow-and-retire'))('a cluster of two hosts', () => {
  let site: ApplicationSite
  const readSpec = (): Promise<string> => site.tour.type('cat home.yaml')
  const readContexts = async (): Promise<readonly string[]> =>
    (await site.tour.type('kubectl config get-contexts -o name')).trim().split('\n')
  const readServers = (): Promise<string> =>
    site.tour.type(
      'kubectl get nodes -l node-role.kubernetes.io/control-plane -o jsonpath={.items[*].metadata.name}',
    )

  beforeAll(async () => {
    site = await openApplicationSite('resize', ['one', 'two'])
    await site.tour.type(`echo '${COMMENT}' >>home.yaml`)
  }, 1_800_000)
  afterAll(() => site.tour.close())

  test('`drover up` with only a third host asks once, and gives it three servers', async () => {
    const { lab, laptop } = site.tour
    const grow = async (): Promise<void> => {
      const three = await lab.addHost({ name: 'three', k3sReal: true })
      await Promise.all([laptop.trust(three), preloadImages(three, site.images)])
      const screen = await typeAndAgree(site.tour, `drover up root@${three.address} --servers 3`)
      expect(screen.match(/\[y\/N\]/g)).toHaveLength(1)
    }
    expect(await site.judge(grow)).toEqual([])
    expect(await readServers()).toBe('one three two')
    const spec = await readSpec()
    expect(spec).toContain('servers:\n  names: [one, three, two]\n')
    expect(spec).not.toMatch(/^agents:/m)
    expect(await readContexts()).toEqual(['home', 'home/one', 'home/three', 'home/two'])
    expect(await site.tour.type('kubectl config view --minify')).toContain('server: https://127.0.0.1:')
  })

  test("the coordinator's host isn't retired", async () => {
    expect(await site.type('drover delete host one --yes || echo exit $?')).toMatch(
      /one has the coordinator[^]*exit 3/,
    )
  })

  test('an interrupted retirement of the host with the database is finished by the same command', async () => {
    await site.tour.type(`echo '${EDIT}' >>home.yaml`)
    const retire = async (): Promise<void> => {
      const first = await site.type('timeout -s INT 25 drover delete host two --yes || true')
      expect(first).toContain("two isn't retired yet")
      expect(first).not.toMatch(/is deleted there|until their host is back/)
      expect(await site.type('drover delete host two --yes')).toContain('two is wiped')
      const two = site.tour.lab.host('two')
      expect.soft((await two.exec(['sh', '-c', LEFTOVERS])).stdout).toBe('')
      await two.powerCut()
    }
    expect(await site.judge(retire)).toEqual([])
    expect(await readServers()).toBe('one')
    expect(await site.type('drover get hosts')).not.toMatch(/^two /m)
    expect(await readContexts()).toEqual(['home', 'home/one'])
    expect(await readSpec()).toMatch(
      new RegExp(`servers:\\n  names: \\[one\\]\\n[^]*${COMMENT}\\n${EDIT}\\n[^]*agents: .*\\[three\\]`),
    )
    expect(await site.type('sed /^relay:/d home.yaml | drover plan -f -')).toContain('Nothing to do')
    expect(await site.type('drover status')).not.toMatch(/\btwo\b/)
  })
})
