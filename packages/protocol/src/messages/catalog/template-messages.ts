import type { Catalog } from './definition.ts'

/** Messages about templates. */
export const TEMPLATE_MESSAGES = {
  'template.approved': '{who} approved revision {revision} of template {name}',
  'template.deleted': '{who} deleted template {name}',
  'template.created': 'template {name} is creating cluster {cluster} on {host}, with revision {revision}',
  'template.blocked': "template {name} can't create a cluster on {host}: {why}",
  'template.change-blocked': "template {name} can't change the cluster on {host}: {why}",
  'finding.box-without-cluster': {
    text: 'template {template} has no cluster on {hosts}: {why}',
    fix: 'to see each box, run drover describe template {template}',
  },
  'finding.starts-empty': {
    text: '{cluster} starts on {host} without its objects and volumes, and with new certificates',
    fix: 'when the run is done, get a new kubeconfig with drover kubeconfig {cluster}',
  },
  'template.box.replaced':
    'it was replaced, and still has an old copy of cluster {cluster}. Copy what you need, switch it off, and run drover delete host {host}',
  'finding.box-replaced': {
    text: 'template {template} no longer uses {hosts}: {why}',
    fix: 'to see each box, run drover describe template {template}',
  },
  'finding.box-behind': {
    text: "template {template} isn't up to date on {hosts}: {why}",
    fix: 'to see each box, run drover describe template {template}',
  },
  'finding.shared-secret-ambiguous': {
    text: "the secret {name} of template {template} has the same revision as that of the box's present template",
    fix: 'run drover secret set {name} --template {template} once more, and apply the template again',
  },
  'finding.shared-secret-missing': {
    text: "the secret {name}, which {users} needs, wasn't set when template {template} was planned",
    fix: 'run drover secret set {name} --template {template}, and apply the template again',
  },

  // These explain why a host has no cluster, or why the host's cluster is behind the template.
  'template.box.not-admitted': "it isn't admitted yet: drover approve host {host}",
  'template.box.two-templates': 'template {other} selects it too: change its labels, or one of the selectors',
  'template.box.no-label': 'it has no label {key}: drover label host {host} {key}=VALUE',
  'template.box.label-type':
    'its label {key} must be {expected}, not {value}: drover label host {host} {key}=VALUE --overwrite',
  'template.box.bad-name':
    "{cluster} isn't a valid cluster name: use lower-case letters, digits and dashes in its labels",
  'template.box.name-taken':
    'cluster {cluster} exists on {other}. If this host replaces that one: drover replace host {other} --with {host}. If it was replaced: drover delete host {host}',
  'template.box.same-name': '{other} would become cluster {cluster} too: change the labels of one of them',
  'template.box.not-selected':
    "its host no longer has the template's labels: drover label host {host} {selector} --overwrite",
  'template.box.several-hosts': 'it has more than one host, so apply its spec by itself',
  'template.box.has-k3s':
    'it already runs k3s. To review what the template would do there, apply the template again',
  'template.box.cloned': 'two machines have its key: see drover describe host {host}',
  'template.box.offline': 'it gets its cluster when it connects',
  'template.box.no-revision':
    "the template's first rollout hasn't passed its canary: drover rollout status {id}",
  'template.box.creating': 'its cluster is about to be created',
  'template.box.plan-error': '{why}',
  'template.box.held':
    'revision {revision} would change {settings}, and a fault has followed that change on {clusters} (on {cluster}: {part}). See it with drover status {cluster}, and apply a corrected template. If the fault has another cause, an admin can go on with: drover approve template {template}',
  'template.released': '{who} let template {name} go on, although {clusters} broke after one of its changes',
  'template.box.in-rollout': 'it waits for its turn in rollout {id}',
  'template.box.changing': 'run {run} is changing it',
  'template.box.run-stopped': "its run hasn't finished: drover status {cluster}",
  'template.box.rollout-held': 'rollout {id} is {state}: drover rollout status {id}',
  'template.box.missed':
    "it wasn't changed by rollout {id} ({why}): apply the template again, after correcting it if that rollout has failed",
  'template.box.catching-up': 'it gets revision {revision} when it is online, once that revision is proven',
  'template.box.moves': 'it belongs to template {other}. To review its move, apply this template again',
  'template.box.edited': 'its spec was changed by hand. To undo that, apply the template again',
  'template.box.new-values': 'its labels or its host have changed: apply the template again',
  'template.box.new-secret': 'the shared secret {secret} has a new value: apply the template again',
} satisfies Catalog
