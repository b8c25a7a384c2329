import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { leftoversOfK3s, type HostFingerprint, captureHostFingerprint } from './drover/host-fingerprint.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'

const DATA = '/var/lib/rancher/k3s'

/** Customizations that the user has made to each host before enrolment. */
const HOST_SETUP_SCRIPTS = {
  // No iptables, and the k3s data directory is a symlink to another disk that also holds user files.
  linked: `
    rm -f /usr/sbin/iptables* /usr/sbin/ip6tables*
    mkdir -p /var/lib/rancher/disk/data/photos; echo mine >/var/lib/rancher/disk/data/photos/1
    ln -s /var/lib/rancher/disk ${DATA}`,
  // Separate disks for the datastore and volumes, a mounted share with user files, and rules from both
  // iptables backends.
  mounted: `
    mkdir -p -m 700 ${DATA}/server; mkdir -p ${DATA}/server/db ${DATA}/storage
    for at in server/db storage; do mount -t tmpfs disk ${DATA}/$at; done
    mkdir ${DATA}/storage/nas; mount -t tmpfs nas ${DATA}/storage/nas; echo mine >${DATA}/storage/nas/film
    iptables -N MINE; iptables -A MINE -s 192.0.2.1 -j DROP
    iptables-legacy -N MINE; iptables-legacy -A MINE -s 192.0.2.2 -j DROP
    nft add table ip nat-of-mine`,
} as const
type Name = keyof typeof HOST_SETUP_SCRIPTS
const NAMES = Object.keys(HOST_SETUP_SCRIPTS) as Name[]

const spec = (name: string): string =>
  `cluster: ${name}\nk3s: { version: VERSION }\nservers: { count: 1, select: { role: ${name} } }\nnetwork: { node: 10.0.0.0/24 }\noptions: { disable: [traefik] }\n`

const leftovers = (before: HostFingerprint | undefined, now: HostFingerprint): readonly string[] =>
  leftoversOfK3s(before ?? [], now)

describe.skipIf(skipOrFail())('cleanup on customized hosts', () => {
  let site: Site
  const bare = new Map<Name, HostFingerprint>()
  const host = (name: Name): Host => site.lab.host(name)

  beforeAll(async () => {
    site = await openSite({ name: 'clean-up', hosts: { linked: null, mounted: null } })
    for (const name of NAMES) {
      await host(name).must(HOST_SETUP_SCRIPTS[name])
      bare.set(name, await captureHostFingerprint(host(name)))
      await site.join(host(name), '--label', `role=${name}`)
      await site.inventory(name)
    }
  })
  afterAll(() => site.close())

  test.each(NAMES)('deleting the cluster restores the previous state of the %s host', async (name) => {
    const without = { without: ['/var/lib/drover'] }
    const enrolled = await captureHostFingerprint(host(name), without)
    await site.must(['apply', '-f', site.spec(name, spec(name)), '--yes', '--wait'], { timeoutMs: 280_000 })
    // Create the tables that kube-proxy creates in nftables mode, to check that they are cleaned up too.
    await host(name).must('nft add table ip kube-proxy; nft add table ip6 kube-proxy')
    expect(await host(name).must('nft list ruleset')).toContain('KUBE-')
    await site.must(['delete', 'cluster', name, '--confirm', name, '--wait'], { timeoutMs: 280_000 })
    expect(leftovers(enrolled, await captureHostFingerprint(host(name), without))).toEqual([])
  })

  test.each(NAMES)(
    'uninstalling the Drover agent restores the original state of the %s host',
    async (name) => {
      await host(name).must('sh /opt/drover/current/install.sh --uninstall')
      expect(leftovers(bare.get(name), await captureHostFingerprint(host(name)))).toEqual([])
    },
  )
})
