/** Phrases that summarise a plan. Each one continues the sentence "This plan …". */
export const PLAN_SUMMARY_MESSAGES = {
  'outline.create': 'creates {cluster} with {hosts}',
  'outline.delete': 'deletes {cluster} with all its data',
  'outline.release': 'releases {cluster} from Drover and leaves its k3s running',
  'outline.restore': 'restores {cluster} from snapshot {snapshot}',
  'outline.delete-snapshot': 'deletes snapshot {snapshot}',
  'outline.rotate': 'replaces {what}',
  'outline.add': 'adds {hosts}',
  'outline.remove': 'removes {hosts}',
  'outline.to-etcd': 'moves the data to etcd',
  'outline.version': 'changes k3s from {from} to {to}',
  'outline.spec': 'changes {fields}',
  'outline.repair': 'makes the hosts match the spec',
  'outline.nothing': 'changes nothing',
} as const
