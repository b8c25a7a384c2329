import { createRekeyer } from '../../hosts/agent-updates/rekey-hosts.ts'
import { applyUpdatePolicy } from './start-agent-update.ts'
import type { Task } from '../../fleet/task.ts'

export const createAgentUpdateTasks = (): readonly Task[] => [
  {
    name: 'update-agents',
    summary: 'With the policy auto, rolls the signed Drover agent out to the hosts that lack it',
    everyMs: 10_000,
    heldAfterRestore: true,
    heldWhenSuperseded: true,
    run: applyUpdatePolicy,
  },
  {
    name: 'rotate-release-key',
    summary: 'Passes a rotation of the release key on to the hosts',
    everyMs: 5_000,
    heldAfterRestore: true,
    heldWhenSuperseded: true,
    run: createRekeyer(),
  },
]
