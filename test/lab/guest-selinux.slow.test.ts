import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { openQuickStart, type QuickStart } from './drover/quick-start.ts'
import { GUEST_TIMEOUT_MS, testWorkingCluster, typeUp, waitUntilHealthy } from './guest/quick-start-tests.ts'
import { skipOrFail } from './skip-or-fail.ts'

const PROTECTIONS = 'getenforce; systemctl is-active firewalld NetworkManager'

describe.skipIf(skipOrFail())(
  'the quick start with SELinux, firewalld and NetworkManager on one host, and no D-Bus on another',
  { timeout: GUEST_TIMEOUT_MS },
  () => {
    let tour: QuickStart

    beforeAll(async () => {
      const one = {
        name: 'one',
        guest: { selinux: true, networkManager: true },
        installed: ['firewalld'],
      } as const
      tour = await openQuickStart({ name: 'guest-selinux', hosts: [one, { name: 'two' }] })
      await tour.lab.host('two').must('systemctl mask --now dbus.socket dbus.service')
      // The stand-in reports its start with this program, which Debian's policy denies a socket.
      await tour.lab.host('one').must('chcon -t bin_t /usr/bin/systemd-notify')
      await tour.lab.host('one').must('systemctl start firewalld', { timeoutMs: GUEST_TIMEOUT_MS })
      await tour.type(tour.blocks.install)
    }, GUEST_TIMEOUT_MS)
    afterAll(() => tour.close())

    test('`drover up` refuses a host whose policy forbids executable memory, and prints the command that allows it', async () => {
      const refusal = await tour.type(`${tour.blocks.up} --yes 2>&1 || true`)
      expect(refusal).toContain('SELinux on root@10.0.0.11 forbids executable memory')
      expect(await tour.lab.host('one').must('ls /opt')).toBe('')
      await tour.type(/To allow it: (.*)/.exec(refusal)?.[1] ?? 'false')
    })

    test('`drover up` names firewalld before it asks, and leaves all protections on', async () => {
      expect(await typeUp(tour)).toContain('firewalld')
      expect(await tour.lab.host('one').must(PROTECTIONS)).toBe('Enforcing\nactive\nactive\n')
    })

    testWorkingCluster(() => tour)

    test('the cluster is healthy again after the guest has rebooted', async () => {
      await tour.lab.host('one').reboot()
      await waitUntilHealthy(tour)
      expect(await tour.lab.host('one').must(PROTECTIONS)).toBe('Enforcing\nactive\nactive\n')
    })
  },
)
