import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { openQuickStart, type QuickStart } from './drover/quick-start.ts'
import {
  GUEST_TIMEOUT_MS,
  testIdleClusterRaisesNoAlert,
  testWorkingCluster,
  typeUp,
} from './guest/quick-start-tests.ts'
import { skipOrFail } from './skip-or-fail.ts'

describe.skipIf(skipOrFail())(
  'the quick start from a fresh clone, with a Debian 13 guest as the first host',
  { timeout: GUEST_TIMEOUT_MS },
  () => {
    let tour: QuickStart

    beforeAll(async () => {
      // Two hosts get one server, on SQLite. With etcd, k3s on a guest is too slow to renew its leader leases.
      const hosts = [{ name: 'one', guest: {} }, { name: 'two' }]
      tour = await openQuickStart({ name: 'guest-quick-start', hosts, freshClone: true })
    }, GUEST_TIMEOUT_MS)
    afterAll(() => tour.close())

    test('the guest has cgroup v2, AppArmor and systemd-resolved', async () => {
      const script =
        'stat -fc %T /sys/fs/cgroup; cat /sys/module/apparmor/parameters/enabled; systemctl is-active systemd-resolved'
      expect(await tour.lab.host('one').must(script)).toBe('cgroup2fs\nY\nactive\n')
    })

    test('the first block installs the drover command, and says how to put it on the PATH', async () => {
      expect(await tour.type(tour.blocks.install)).toContain('export PATH=~/.local/bin:$PATH')
    })

    test('`drover up` creates the cluster', async () => {
      expect(await typeUp(tour)).toContain('10.0.0.12')
    })

    testWorkingCluster(() => tour)
    testIdleClusterRaisesNoAlert(() => tour)

    test('the uninstall block removes k3s and Drover from the guest', async () => {
      await tour.type(tour.blocks.uninstall)
      const left =
        'ls -d /opt/drover* /var/lib/drover* /var/lib/rancher/k3s /usr/local/bin/* 2>/dev/null || true'
      expect(await tour.lab.host('one').must(left)).toBe('')
    })
  },
)
