import { describe, expect, it } from 'vitest'
import type { ListeningSocket } from '../linux/proc.ts'
import { socketsOnK3sPorts, findPortConflicts } from './conflicts.ts'

const tcp = (port: number, inode: string): ListeningSocket => ({ proto: 'tcp', port, inode })
const vxlan: ListeningSocket = { proto: 'udp', port: 8472, inode: '0' }

describe('findPortConflicts', () => {
  it('lists each conflicting k3s port once with its process, sorted', () => {
    const sockets = [
      tcp(10250, '3'),
      tcp(6443, '1'),
      tcp(6443, '2'),
      tcp(22, '4'),
      tcp(2379, '5'),
      vxlan,
      { ...vxlan, port: 6443 },
    ]
    const owners = new Map([
      ['1', { name: 'nginx', ours: false }],
      ['2', { name: 'nginx', ours: false }],
    ])
    expect(findPortConflicts(sockets, owners, false)).toEqual(['tcp/10250', 'tcp/6443 (nginx)', 'udp/8472'])
  })

  it("while Drover's k3s runs, its ports and ports with an unknown owner aren't conflicts", () => {
    const owners = new Map([
      ['1', { name: 'k3s-server', ours: true }],
      ['3', { name: 'haproxy', ours: false }],
    ])
    expect(findPortConflicts([tcp(6443, '1'), tcp(6444, '2'), tcp(10250, '3'), vxlan], owners, true)).toEqual(
      ['tcp/10250 (haproxy)'],
    )
  })

  it('selects only the sockets on ports that k3s needs', () => {
    expect(socketsOnK3sPorts([tcp(22, '1'), tcp(10259, '2')])).toEqual([tcp(10259, '2')])
  })
})
