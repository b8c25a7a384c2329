// Each recovery is one command, which gets SIGHUP as soon as the coordinator has the approval.
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { findS3Tool } from '../kit/s3/s3-tools.ts'
import { type Applications, checkApplications } from './applications/check.ts'
import { deployApplications } from './applications/deploy.ts'
import { skipWithoutApplications } from './applications/requirements.ts'
import { CLAIMS } from './applications/writes.ts'
import { changeSpec, lossesSinceBackups } from './drover/application-operations.ts'
import { type BucketSite, openBucketSite } from './drover/bucket-site.ts'
import { nextK3sBinary } from './drover/k3s-binary.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { readHostStates } from './lab-state.ts'

const KEY = '--recovery-key-file recovery.key'
const STORAGE = '/var/lib/rancher/k3s/storage'
const SPEC = `options: { disable: [metrics-server] }
volumeBackups: { claims: [{ namespace: accounts, name: data-accounts-postgresql-0, mode: stop }] }
`
const isSkipped = skipOrFail() || skipWithoutApplications('recoveries') || findS3Tool('weed') === null

describe.skipIf(isSkipped)('a recovery finishes without its command', { timeout: 1_800_000 }, () => {
  let site: BucketSite
  let applications: Applications
  const host = (name: string) => site.tour.lab.host(name)
  const runningHosts = () => site.tour.lab.hosts().filter((one) => one.leader() !== undefined)
  const kubectl = async (line: string) => (await site.tour.type(`kubectl ${line}`)).trim().split(/\s+/)
  const nodes = () => kubectl("get nodes -o jsonpath='{.items[*].metadata.name}'")
  const volumeNodes = () =>
    kubectl(`get pv -o jsonpath='{.items[?(@.status.phase=="Bound")].spec.nodeAffinity..values[0]}'`)

  /** Returns the losses that a restore of the new backups would cause, after writing something that they lack. */
  const backUpThenWrite = async () => {
    await site.backUp()
    const volumes = await site.tour.type('drover get volumes home -o json')
    await applications.client.write(runningHosts()[0].address)
    return lossesSinceBackups(volumes, CLAIMS)
  }

  /** Gives a machine a new disk. Its name and addresses stay, and its ssh host key changes. */
  const reinstall = async (name: string) => {
    const { address } = host(name)
    const mac = readHostStates(site.tour.lab.name).find((one) => one.name === name)?.nics[0].mac
    await site.tour.lab.removeHost(name)
    const fresh = await site.tour.lab.addHost({
      name,
      nics: [{ bridge: 'br0', address, mac }],
      k3sReal: true,
    })
    await site.prepareHost(fresh)
    return fresh
  }

  const recoverAndHangUp = async (command: string) => {
    const untilApproved = `until grep -q ^Approved log; do kill -0 $! || break; sleep 0.1; done`
    const summary = await site.type(
      `: >log; ${command} --end-hold --yes >log 2>&1 & ${untilApproved}; kill -HUP $! || true; wait; cat log`,
    )
    expect(summary).toMatch(/^Approved/m)
    expect(summary).not.toMatch(/The pods of these volumes|k3s wasn't changed/)
    for (const claim of CLAIMS) expect(summary).toContain(`${claim} loses the writes since`)
    process.stdout.write(await site.awaitOutput('drover status home', /^home is healthy/m, 900_000))
  }

  beforeAll(async () => {
    site = await openBucketSite('recoveries', SPEC)
    applications = await deployApplications(site.tour, 'one')
  }, 1_800_000)
  afterAll(() => site.tour.close())

  test('the host with the database and the coordinator is wiped, and returns at its address', async () => {
    const losses = await backUpThenWrite()
    const knownHosts = await site.tour.type('cat ~/.ssh/known_hosts')
    const { address } = await reinstall('one')
    await site.tour.type(`echo '${knownHosts}' >~/.ssh/known_hosts`)
    const replace = `drover replace host one --with root@${address} ${KEY} --wait`
    const refusal = (await site.type(`${replace} --yes || true`)).replaceAll(/\s+/g, ' ')
    const [forget] = /ssh-keygen (?:-f \S+ )?-R \S+/.exec(refusal) ?? []
    await site.type(forget)
    await site.tour.laptop.trust(host('one'))

    await recoverAndHangUp(replace)
    expect(await checkApplications(applications, losses)).toEqual([])
    expect(await nodes()).toEqual(['one', 'three', 'two'])
    expect(await volumeNodes()).toEqual(['one', 'one', 'one'])
  })

  test('two of three hosts are lost while an upgrade waits for its window', async () => {
    const next = await nextK3sBinary(site.tour.laptop.home, site.tour.k3s)
    const day = new Date(Date.now() + 3 * 86_400_000).toUTCString().slice(0, 3)
    await site.type(`drover artifacts import ${next.path} --version ${next.version}`)
    const upgrade = `k3s: { version: ${next.version}, origin: cache }\nupgrade: { window: ${day} 02:00-05:00 }`
    await changeSpec(site, upgrade, '--yes')
    await site.awaitOutput('drover status home', /^Run \S+ +waiting[^]*waits for the upgrade window/m)
    const losses = await backUpThenWrite()
    await Promise.all(['one', 'three'].map((name) => host(name).powerCut()))
    const added = [await site.addHost({ name: 'four' }), await site.addHost({ name: 'five' })]
    await site.awaitOutput('drover status', /--without one three|can't reach/)

    const logins = added.map(({ address }) => `--with root@${address}`).join(' ')
    await recoverAndHangUp(`drover replace host one three ${logins} ${KEY} --wait`)
    expect(await checkApplications(applications, losses)).toEqual([])
    expect(await nodes()).toEqual(['five', 'four', 'two'])
  })

  test("the site is restored onto hosts whose disks can't each hold all volumes", async () => {
    for (const one of runningHosts())
      await one.must(
        `for folder in ${STORAGE}/*/; do [ ! -d $folder ] || head -c 200MB /dev/urandom >$folder/filler; done`,
      )
    const losses = await backUpThenWrite()
    await Promise.all(runningHosts().map((one) => one.powerCut()))
    await site.tour.type(`ssh-keygen -f ~/.ssh/known_hosts -R ${host('two').address}`)
    const added = [
      await reinstall('two'),
      await site.addHost({ name: 'six' }),
      await site.addHost({ name: 'seven' }),
    ]
    for (const one of added)
      await one.must(`mkdir -p ${STORAGE}; mount -t tmpfs -o size=620m volumes ${STORAGE}`)

    const logins = added.map(({ address }) => `root@${address}`).join(' ')
    await recoverAndHangUp(`drover restore-site ${logins} --from ${site.bucket} ${KEY}`)
    await site.type('drover kubeconfig home --merge')
    expect(await checkApplications(applications, losses)).toEqual([])
    expect(await nodes()).toEqual(['seven', 'six', 'two'])
    expect(new Set(await volumeNodes()).size).toBeGreaterThan(1)
  })
})
