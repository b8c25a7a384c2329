import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CURL_AS_FUNCTION } from '../../packages/agent/src/core/linux/curl-script.ts'
import { findRestic } from '../kit/restic.ts'
import { openQuickStart, type QuickStart } from './drover/quick-start.ts'
import { claimObject, filesWorkload } from './drover/volume-lab.ts'
import { GUEST_TIMEOUT_MS, testClusterLasts, upLineFor, waitUntilHealthy } from './guest/quick-start-tests.ts'
import { withHomeRouter } from './profiles/home-network.ts'
import { LIKE_UBUNTU, UBUNTU_PASSWORD } from './profiles/images.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const isReal = process.env['K3S_BIN'] !== undefined
const UBUNTU = { suite: 'trixie', imageScript: LIKE_UBUNTU } as const
/** Only the guest has AppArmor and NFS. It is too slow to be the server too. */
const HOSTS = [
  { ...UBUNTU, name: 'plain' },
  { ...UBUNTU, name: 'confined', guest: { cpus: 1 } },
]
const LOGINS = ['ubuntu@10.0.0.11', 'ubuntu@10.0.0.12']
const NFS_EXAMPLE = fileURLToPath(new URL('../../deploy/examples/nfs', import.meta.url))

/** Takes the lock with the call of unattended-upgrades, which has nothing to upgrade here. */
const HOLD_LOCK = `systemd-run -u upgrading python3 -c 'import apt_pkg, signal; apt_pkg.init(); apt_pkg.pkgsystem_lock(); signal.pause()'`

describe.skipIf(skipOrFail())(
  'the quick start on imitations of Ubuntu',
  { timeout: GUEST_TIMEOUT_MS },
  () => {
    let tour: QuickStart
    const addToSpec = (text: string) =>
      tour.type(`cat >>home.yaml <<'END'\n${text}\nEND\ndrover apply -f home.yaml --yes --wait`)

    beforeAll(async () => {
      tour = await openQuickStart({
        name: 'like-ubuntu',
        hosts: HOSTS,
        prepareNetwork: (lab) => withHomeRouter(lab, HOSTS),
      })
      await Promise.all(
        tour.lab.hosts().map(async (host) => {
          await tour.laptop.trust(host, 'ubuntu')
          await host.must('ufw allow 22/tcp && ufw --force enable', { timeoutMs: 600_000 })
        }),
      )
      await tour.type(tour.blocks.install)
    }, GUEST_TIMEOUT_MS)
    afterAll(() => tour.close())

    test('the imitation has what sets Ubuntu apart', async () => {
      const facts =
        'sudo --version 2>&1; ls --version; networkctl status eth0; cat /etc/resolv.conf; ! curl -sS file:///etc/fstab 2>&1'
      expect(await tour.lab.host('confined').must(facts)).toMatch(
        /sudo-rs[^]*uutils[^]*netplan[^]*127\.0\.0\.53[^]*curl: \(37\)/,
      )
    })

    test("drover up asks for sudo's password once, waits for apt's lock, and ends healthy", async () => {
      const plain = tour.lab.host('plain')
      await plain.must(HOLD_LOCK)
      const terminal = tour.typeOnTerminal(upLineFor(tour, LOGINS))
      await terminal.answer(/\[sudo\] password/, `${UBUNTU_PASSWORD}\n`)
      await terminal.answer(/Go ahead\? \[y\/N\]/, 'y\n')
      await until(
        'apt to wait',
        async () => (await plain.sh('ps -C apt-get -o wchan | grep sleep')).code === 0 || null,
        { limitMs: 120_000 },
      )
      await plain.must('systemctl stop upgrading')
      expect((await terminal.ended).screen).toContain('home is up: 2/2 nodes Ready')
      await waitUntilHealthy(tour)
    })

    test('a drill passes, keepalived takes the virtual IP, and their way of calling curl works when it is confined', async () => {
      await tour.type('drover snapshot create home --wait && drover backup verify home')
      await addToSpec('vip: { address: 10.0.0.100, by: keepalived }')
      await expect
        .poll(() => tour.lab.host('plain').must('ip address'), { timeout: 120_000, interval: 3000 })
        .toContain('10.0.0.100')
      const call = 'curl_as /var/lib/rancher/k3s/agent/client-kubelet https://10.0.0.100:6443/livez'
      expect(await tour.lab.host('confined').must(`${CURL_AS_FUNCTION}\n${call}`)).toBe('ok')
    })

    test('the NFS example installs its package, and on a real k3s a pod writes to its volume', async () => {
      const guest = tour.lab.host('confined')
      // Building an initramfs takes a guest many minutes.
      await guest.must('echo update_initramfs=no >/etc/initramfs-tools/update-initramfs.conf')
      await tour.type(`drover validate -f ${NFS_EXAMPLE}/home.yaml
      sed s/192.168.1.20/${guest.address}/ ${NFS_EXAMPLE}/media.yaml >media.yaml`)
      await addToSpec(readFileSync(`${NFS_EXAMPLE}/home.yaml`, 'utf8').replace(/^[^]*(?=^packages:)/m, ''))
      for (const host of tour.lab.hosts()) expect(await host.must('command -v mount.nfs')).toContain('sbin')
      if (!isReal) return
      await guest.must(
        `apt-get install -y nfs-kernel-server; mkdir -m 777 /srv/media; echo '/srv/media *(rw)' >/etc/exports; exportfs -a; systemctl start nfs-server`,
        { timeoutMs: 600_000 },
      )
      const volumeMounts = [{ name: 'media', mountPath: '/media' }]
      const spec = {
        nodeName: guest.name,
        containers: [
          {
            name: 'writer',
            image: 'docker.io/library/busybox:lab',
            command: ['sh', '-c', 'grep /media /proc/mounts >/media/mount'],
            volumeMounts,
          },
        ],
        volumes: [{ name: 'media', persistentVolumeClaim: { claimName: 'media' } }],
      }
      await tour.type(`kubectl run writer --image none --restart Never --overrides '${JSON.stringify({ spec })}'
      kubectl wait pod/writer --for 'jsonpath={.status.phase}=Succeeded' --timeout 10m`)
      expect(await guest.readFile('/srv/media/mount')).toContain(' nfs4 ')
    })

    test('on a real k3s, an NFS claim is backed up and restored, and cgroup v2 pauses a pod', async (context) => {
      if (!isReal) {
        await context.annotate('not checked: the stand-in runs no pods')
        return
      }
      const guest = tour.lab.host('confined')
      await guest.must(`mkdir -m 777 /srv/restored; echo '/srv/restored *(rw)' >>/etc/exports; exportfs -a`)
      const items = [
        filesWorkload('default', 'media', guest.name)[1],
        ...filesWorkload('default', 'local', guest.name),
        {
          apiVersion: 'v1',
          kind: 'PersistentVolume',
          metadata: { name: 'restored' },
          spec: {
            capacity: { storage: '1Gi' },
            accessModes: ['ReadWriteOnce'],
            nfs: { server: guest.address, path: '/srv/restored' },
          },
        },
        claimObject('default', 'restored', { storageClassName: '', volumeName: 'restored' }),
      ]
      await tour.type(`drover artifacts import ${findRestic() ?? ''} --kind restic --arch amd64
      kubectl cordon plain
      kubectl apply -f - <<'END'\n${JSON.stringify({ apiVersion: 'v1', kind: 'List', items })}\nEND
      kubectl wait deploy/media deploy/local --for condition=Available --timeout 10m
      for name in media local; do kubectl exec deploy/$name -- sh -c "echo $name >/data/note"; done
      kubectl uncordon plain
      echo 'volumeBackups: { claims: [{ name: local, mode: pause, maxPauseSeconds: 20 }] }' >>home.yaml
      drover apply -f home.yaml --yes --wait
      drover volume backup home`)
      expect(await tour.type('drover get volumes home')).toMatch(
        /local +saved +confined +pause[^]*media +saved +confined +live/,
      )
      expect(await tour.type('kubectl exec deploy/local -- cat /data/note')).toBe('local\n')
      const refused = await tour.type(
        'drover volume restore home default/media --into restored --onto confined --yes --wait 2>&1 || true',
      )
      expect(refused).toContain('export it with no_root_squash')
      await guest.must(`sed -i '/restored/s/rw/rw,no_root_squash/' /etc/exports; exportfs -ar`)
      await tour.type(`${/drover retry \S+/.exec(refused)?.[0] ?? 'false'} --wait`)
      expect(await guest.readFile('/srv/restored/note')).toBe('media\n')
    })

    testClusterLasts(() => tour, LOGINS)
  },
)
