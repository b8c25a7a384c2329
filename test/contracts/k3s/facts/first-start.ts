import { expect } from 'vitest'
import type { Host } from '../../../lab/host.ts'
import { standaloneServerConfig, k3sUnitText, writeK3sConfigFile } from '../install.ts'
import { findSubstringsInOrder } from '../find-in-order.ts'
import type { K3sCheckGroup, K3sCheck, K3sTestHosts } from '../site.ts'
import { resetK3sHost, journalOf } from '../run-k3s-once.ts'
import { pollUntil } from '../poll.ts'

const isActive = async (host: Host): Promise<boolean> =>
  (await host.exec(['systemctl', 'is-active', 'k3s'])).stdout === 'active\n'

/** Returns the journal of the unit's most recent start. */
const lastStartLog = async (host: Host): Promise<string> =>
  (await journalOf(host, 'k3s')).split('Starting k3s.service').at(-1) ?? ''

/** Kills a first start after the datastore and CAs are created but before the bootstrap data is saved. */
async function interruptFirstStart({ subject, spare }: K3sTestHosts): Promise<void> {
  await resetK3sHost(spare)
  await writeK3sConfigFile(spare, 'config.yaml', `${standaloneServerConfig(spare)}token: spare-secret\n`)
  await spare.writeFile(
    '/etc/systemd/system/k3s.service',
    k3sUnitText('server').replace('Restart=always', 'Restart=no'),
  )
  if (subject.kind === 'stand-in')
    await spare.writeFile('/etc/k3s-double.json', '{"dieAt":"before-bootstrap-save","dieAlways":true}')
  await spare.must('systemctl daemon-reload && systemctl start --no-block k3s')
  if (subject.kind === 'k3s')
    await pollUntil(
      'the authorities',
      async () =>
        (
          await spare.sh(
            'test -s /var/lib/rancher/k3s/server/tls/client-admin.crt && systemctl kill -s KILL k3s',
          )
        ).code === 0,
    )
  await pollUntil(
    'its end',
    async () => (await spare.exec(['systemctl', 'is-failed', 'k3s'])).stdout === 'failed\n',
  )
  expect(await lastStartLog(spare)).not.toContain('Saving cluster bootstrap data')
  if (subject.kind === 'stand-in') await spare.writeFile('/etc/k3s-double.json', '{"lockWaitMs":500}')
}

const waits: K3sCheck = {
  name: 'after an interrupted start on SQLite, the next start waits for the stale lock, takes it over and succeeds',
  check: async (site) => {
    await interruptFirstStart(site)
    await site.spare.must('systemctl start --no-block k3s')
    await pollUntil('the server is up', () => isActive(site.spare), 90_000)
    const text = await lastStartLog(site.spare)
    expect(text).toContain(
      'msg="Bootstrap key is locked - waiting for data to be populated by another server"',
    )
    expect(text).toContain('msg="Bootstrap key lock timed out - deleting lock and retrying"')
  },
}

const setAside: K3sCheck = {
  name: 'after an interrupted start, moving server/db and server/tls away makes the next start a first start',
  check: async (site) => {
    await interruptFirstStart(site)
    await site.spare.must(
      'cd /var/lib/rancher/k3s/server && mv db db-aside && mv tls tls-aside && systemctl start k3s',
    )
    expect(await isActive(site.spare)).toBe(true)
    expect(await lastStartLog(site.spare)).toContain('Bootstrap key locked for initial create')
    expect(await lastStartLog(site.spare)).toContain('generated self-signed CA certificate CN=k3s-server-ca@')
  },
}

const copyIsEnough: K3sCheck = {
  name: 'state.db and the token are enough to restore the same CAs into an empty server folder',
  check: async ({ spare }) => {
    const before = await spare.must('cat /var/lib/rancher/k3s/server/token')
    await spare.must(
      'systemctl stop k3s && cd /var/lib/rancher/k3s && mv server aside && mkdir -p -m 700 server/db && cp aside/db/state.db* server/db/ && systemctl start k3s',
    )
    expect(await spare.must('cat /var/lib/rancher/k3s/server/token')).toBe(before)
    await spare.must('rm -rf /var/lib/rancher/k3s/aside')
  },
}

const otherToken: K3sCheck = {
  name: "a token that doesn't match the datastore causes exit code 1, and correcting it loses nothing",
  check: async ({ spare }) => {
    await spare.must(
      "systemctl stop k3s && sed -i 's/spare-secret/other-secret/' /etc/rancher/k3s/config.yaml",
    )
    const result = await spare.exec(['systemctl', 'start', 'k3s'])
    expect(result.code).not.toBe(0)
    expect(await spare.must('systemctl show k3s -p ExecMainStatus')).toBe('ExecMainStatus=1\n')
    expect(await journalOf(spare, 'k3s')).toContain(
      'level=fatal msg="Error: preparing server: failed to bootstrap cluster data: bootstrap data already found and encrypted with different token"',
    )
    await spare.must(
      "sed -i 's/other-secret/spare-secret/' /etc/rancher/k3s/config.yaml && systemctl start k3s",
    )
    expect(await isActive(spare)).toBe(true)
  },
}

const kernel: K3sCheck = {
  name: 'with protect-kernel-defaults and a wrong sysctl, a server starts, then exits with code 1 and names the sysctl',
  check: async ({ spare }) => {
    await spare.must(
      "systemctl stop k3s && echo 'protect-kernel-defaults: true' >>/etc/rancher/k3s/config.yaml",
    )
    await spare.must(
      'echo 0 >/run/other && mount --bind /run/other /proc/sys/kernel/panic && systemctl start --no-block k3s',
    )
    try {
      await pollUntil('the refusal', async () =>
        /invalid kernel flag: kernel\/panic, expected value: 10, actual value: 0/.test(
          await journalOf(spare, 'k3s'),
        ),
      )
      await pollUntil(
        'its end',
        async () => (await spare.exec(['systemctl', 'is-failed', 'k3s'])).stdout === 'failed\n',
      )
      expect(await spare.must('systemctl show k3s -p ExecMainStatus')).toBe('ExecMainStatus=1\n')
      expect(
        findSubstringsInOrder(await lastStartLog(spare), ['k3s is up and running', 'invalid kernel flag']),
      ).toHaveLength(2)
    } finally {
      await spare.must('systemctl stop k3s || :; umount /proc/sys/kernel/panic')
    }
  },
}

const portUsed: K3sCheck = {
  name: 'port 6443 is taken: exit code 1, before anything is saved',
  check: async ({ spare }) => {
    await spare.must(
      "sed -i '/protect-kernel-defaults/d' /etc/rancher/k3s/config.yaml; rm -rf /var/lib/rancher/k3s/server",
    )
    await spare.must('systemd-run -q --unit=squatter --socket-property=ListenStream=6443 /bin/true')
    try {
      const result = await spare.exec(['systemctl', 'start', 'k3s'])
      expect(result.code).not.toBe(0)
      expect(await lastStartLog(spare)).toContain(
        'level=fatal msg="Error: preparing server: failed to start supervisor listener: listen tcp :6443: bind: address already in use"',
      )
    } finally {
      await spare.must('systemctl stop squatter.socket')
    }
  },
}

/**
 * Checks how k3s recovers from an interrupted first start, and how it starts from a datastore without the
 * rest of its server directory.
 */
export const failedFirstStartChecks: K3sCheckGroup = {
  title: 'failed first starts',
  facts: [waits, setAside, copyIsEnough, otherToken, kernel, portUsed],
}
