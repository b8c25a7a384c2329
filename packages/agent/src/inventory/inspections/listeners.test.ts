import { expect, it } from 'vitest'
import { inspectListeners } from './listeners.ts'

const SOCKETS = `udp UNCONN 0 0    127.0.0.53%lo:53    0.0.0.0:* users:(("systemd-resolve",pid=5,fd=1))
udp UNCONN 0 0          0.0.0.0:8472  0.0.0.0:*
udp UNCONN 0 0          0.0.0.0:1194  0.0.0.0:* users:(("openvpn",pid=6,fd=1))
udp UNCONN 0 0          0.0.0.0:41234 0.0.0.0:* users:(("python3",pid=7,fd=2))
tcp LISTEN 0 4096     127.0.0.1:10248 0.0.0.0:* users:(("k3s-agent",pid=8,fd=1))
tcp LISTEN 0 4096             *:8123        *:* users:(("python3",pid=7,fd=1))
tcp LISTEN 0 128        0.0.0.0:22    0.0.0.0:* users:(("sshd",pid=9,fd=1))
tcp LISTEN 0 128           [::]:22       [::]:* users:(("sshd",pid=9,fd=2))
tcp LISTEN 0 4096          [::]:2222     [::]:* users:(("systemd",pid=1,fd=1))
`

const hostWith = (files: Record<string, string>, failing = '') => ({
  files: { text: async (path: string) => files[path] ?? null },
  units: { state: async () => ({ active: 'inactive' }) },
  tools: {
    which: async (name: string) => (name === 'ufw' ? '/usr/sbin/ufw' : null),
    read: async (tool: string) => ({
      code: tool === failing ? 1 : 0,
      stdout: tool === 'ss' ? SOCKETS : '[::]:2222 ssh.socket ssh.service\n',
      stderr: 'failed',
    }),
  },
})

it('names SSH, also behind a socket unit, VPNs and pods, and leaves out loopback and clients', async () => {
  const host = hostWith({ '/proc/7/cgroup': '0::/kubepods.slice/kubepods-besteffort.slice' })
  const { listeners, sshSources } = await inspectListeners(host)
  expect(listeners.map(({ port, proto, kind }) => `${port}/${proto} ${kind}`)).toEqual([
    '8472/udp host',
    '1194/udp vpn',
    '8123/tcp pod',
    '22/tcp ssh',
    '2222/tcp ssh',
  ])
  expect(sshSources).toBeNull()
})

it('reports the networks to which ufw limits SSH', async () => {
  const host = hostWith({
    '/etc/ufw/ufw.conf': 'ENABLED=yes\n',
    '/etc/ufw/user.rules': '### tuple ### allow tcp 22 0.0.0.0/0 any 198.51.100.0/24 in\n',
  })
  expect((await inspectListeners(host)).sshSources).toEqual(['198.51.100.0/24'])
})

it("fails instead of reporting nothing if it can't list the sockets", () =>
  expect(inspectListeners(hostWith({}, 'ss'))).rejects.toThrow('ss -Hltunp: failed'))
