import type { Action, HostFacts } from '@drover/protocol'

/**
 * True if the step starts a server that joins an existing etcd cluster. Unless the server is a member
 * already, it becomes a learner.
 */
export const startsJoiningServer = (action: Action): boolean =>
  action.kind === 'k3s.start' &&
  action.params.role === 'server' &&
  !action.params.initialises &&
  action.params.datastore === 'etcd'

/**
 * Returns how a step changes the state of the host whose Node or etcd member it targets. That usually isn't
 * the host that runs the step.
 */
export const effectOnTargetHost = (action: Action): Partial<HostFacts> => {
  if (action.kind === 'node.drain')
    return { node: 'cordoned', drained: action.params.returns === true, evicted: true }
  if (action.kind === 'node.uncordon') return { node: 'ready', drained: false }
  if (action.kind === 'node.label') return { given: action.params.given }
  // Deleting a server's Node also makes k3s remove its member.
  if (action.kind === 'node.delete') return { node: 'absent', listed: 'none' }
  if (action.kind === 'etcd.promote') return { etcd: 'voter', listed: 'voter' }
  return action.kind === 'etcd.remove' ? { etcd: 'none', listed: 'none' } : {}
}
