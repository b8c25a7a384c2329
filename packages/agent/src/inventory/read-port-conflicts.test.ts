import { describe, expect, it } from 'vitest'
import type { ListeningSocket } from '../core/parse/linux/proc-sockets.ts'
import { readPortConflicts } from './read-port-conflicts.ts'

const API: ListeningSocket = { proto: 'tcp', port: 6443, inode: '1' }
const SSH: ListeningSocket = { proto: 'tcp', port: 22, inode: '2' }

describe('readPortConflicts', () => {
  it("reports a k3s port that stays open while Drover's k3s isn't running", async () => {
    expect(
      await readPortConflicts({
        sockets: async () => [API, SSH],
        owners: async () => new Map(),
        ourK3sRuns: async () => false,
      }),
    ).toEqual(['tcp/6443'])
  })

  it('ignores the port of a k3s that exited between two queries', async () => {
    let open = [API]
    const exitsMeanwhile = async (): Promise<boolean> => {
      open = []
      return false
    }
    expect(
      await readPortConflicts({
        sockets: async () => open,
        owners: async () => new Map(),
        ourK3sRuns: exitsMeanwhile,
      }),
    ).toEqual([])
  })

  it("doesn't look up owners when no k3s port is open", async () => {
    const never = async (): Promise<never> => {
      throw new Error('nothing is to be asked')
    }
    expect(await readPortConflicts({ sockets: async () => [SSH], owners: never, ourK3sRuns: never })).toEqual(
      [],
    )
  })
})
