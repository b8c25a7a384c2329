import { ON_SERVER, type Fault } from './fault.ts'

const apply = (...objects: readonly object[]): string =>
  objects.map((object) => `echo '${JSON.stringify(object)}' | kubectl apply -f -`).join('\n')

const ADMISSION = 'admissionregistration.k8s.io/v1'

const DEAD_WEBHOOK = {
  apiVersion: ADMISSION,
  kind: 'ValidatingWebhookConfiguration',
  metadata: { name: 'dead' },
  webhooks: [
    {
      name: 'dead.example.com',
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      clientConfig: { service: { namespace: 'default', name: 'uninstalled' } },
      rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
    },
  ],
}

const DEAD_DEPLOYMENT_WEBHOOK = {
  ...DEAD_WEBHOOK,
  webhooks: DEAD_WEBHOOK.webhooks.map((webhook) => ({
    ...webhook,
    rules: [{ apiGroups: ['apps'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['deployments'] }],
  })),
}

const LEASE_POLICY = {
  apiVersion: ADMISSION,
  kind: 'ValidatingAdmissionPolicy',
  metadata: { name: 'no-leases' },
  spec: {
    matchConstraints: {
      resourceRules: [
        {
          apiGroups: ['coordination.k8s.io'],
          apiVersions: ['v1'],
          operations: ['UPDATE'],
          resources: ['leases'],
        },
      ],
    },
    validations: [{ expression: 'object.metadata.namespace != "kube-node-lease"' }],
  },
}

const LEASE_POLICY_BINDING = {
  apiVersion: ADMISSION,
  kind: 'ValidatingAdmissionPolicyBinding',
  metadata: { name: 'no-leases' },
  spec: { policyName: 'no-leases', validationActions: ['Deny'] },
}

const IN_SYSTEM = 'kubectl -n kube-system'
const DELETE_DNS_PODS = `${IN_SYSTEM} delete pod -l k8s-app=kube-dns --wait=false`
const editCorefile = (edit: string): string =>
  `${IN_SYSTEM} get configmap coredns -o yaml | sed '${edit}' | kubectl replace -f -; ${DELETE_DNS_PODS}`
const selectDnsPods = (label: string): string =>
  `${IN_SYSTEM} patch service kube-dns -p '{"spec":{"selector":{"k8s-app":"${label}"}}}'`

const THROUGH_KUBECTL = { ...ON_SERVER, needsRealK3s: true } as const

/** Faults in Kubernetes objects. */
export const KUBERNETES_FAULTS: readonly Fault[] = [
  {
    name: 'coredns-image-missing',
    ...THROUGH_KUBECTL,
    inject: `${IN_SYSTEM} set image deployment/coredns coredns=localhost/missing:1`,
    cause: /coredns.*image|image.*coredns/i,
    reasons: ['ImagePullFailing'],
    manual: `${IN_SYSTEM} rollout undo deployment/coredns`,
  },
  {
    name: 'webhook-dead',
    ...THROUGH_KUBECTL,
    inject: apply(DEAD_WEBHOOK),
    cause: /dead\.example\.com/,
    reasons: ['WebhookFailing'],
    manual: 'kubectl delete validatingwebhookconfiguration dead',
  },
  {
    name: 'coredns-scaled-to-zero',
    ...THROUGH_KUBECTL,
    inject: `${IN_SYSTEM} scale deployment/coredns --replicas=0`,
    cause: /coredns.*zero/,
    reasons: ['ComponentScaledToZero'],
    manual: `${IN_SYSTEM} scale deployment/coredns --replicas=1`,
  },
  {
    name: 'corefile-invalid',
    ...THROUGH_KUBECTL,
    inject: editCorefile('s/^\\( *\\)loadbalance$/\\1misspelt/'),
    cause: /coredns/i,
    reasons: ['ComponentUnavailable'],
    manual: editCorefile('s/^\\( *\\)misspelt$/\\1loadbalance/'),
  },
  {
    name: 'dns-service-selects-nothing',
    ...THROUGH_KUBECTL,
    inject: selectDnsPods('nothing'),
    cause: /DNS/,
    reasons: ['DNSNotAnswering'],
    manual: selectDnsPods('kube-dns'),
  },
  {
    name: 'deployment-webhook-dead',
    ...THROUGH_KUBECTL,
    inject: apply(DEAD_DEPLOYMENT_WEBHOOK),
    cause: /dead\.example\.com.*Deployments/,
    reasons: ['WebhookBlocksObjects'],
    manual: 'kubectl delete validatingwebhookconfiguration dead',
  },
  {
    name: 'all-nodes-cordoned',
    ...THROUGH_KUBECTL,
    inject: 'kubectl cordon node-1 node-2',
    cause: /cordoned/,
    reasons: ['AllNodesCordoned'],
    manual: 'kubectl uncordon node-1 node-2',
  },
  {
    name: 'scheduler-disabled',
    ...THROUGH_KUBECTL,
    inject: "echo 'disable-scheduler: true' >$own_config; restart",
    cause: /disable-scheduler/,
    reasons: ['ControllerDisabled'],
    manual: 'rm $own_config; restart',
  },
  {
    name: 'leases-denied',
    ...THROUGH_KUBECTL,
    inject: apply(LEASE_POLICY, LEASE_POLICY_BINDING),
    cause: /Lease|writes/,
    reasons: ['WritesStalled'],
    manual: 'kubectl delete validatingadmissionpolicybinding,validatingadmissionpolicy no-leases',
  },
]
