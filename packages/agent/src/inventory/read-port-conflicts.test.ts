import { describe, expect, it } from 'vitest'
import type { ListeningSocket } from '../core/linux/proc.ts'
import { readPortConflicts } from './collectors/state.ts'

const API: ListeningSocket = { proto: 'tcp', port: 6443, inode: '1' }
const SSH: ListeningSocket = { proto: 'tcp', port: 22, inode: '2' }

describe('readPortConflicts', () => {
  it("a k3s port that stays open while Drover's k3s isn't running is reported as a conflict", async () => {
    expect(
      await readPortConflicts({
        sockets: async () => [API, SSH],
        owners: async () => new Map(),
        ourK3sRuns: async () => false,
      }),
    ).toEqual(['tcp/6443'])
  })

  it("a port isn't reported as a conflict if k3s exits and closes it during the check", async () => {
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

  it("readPortConflicts doesn't look up owning processes when no k3s port is open", async () => {
    const never = async (): Promise<never> => {
      throw new Error('nothing is to be asked')
    }
    expect(await readPortConflicts({ sockets: async () => [SSH], owners: never, ourK3sRuns: never })).toEqual(
      [],
    )
  })
})
