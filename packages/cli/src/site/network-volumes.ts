// A rehearsal's copy has the real site's volumes and credentials, so its pods and storage drivers would write to
// the real data. The lists here name what is local, so that an unknown driver is blocked too.
import { shellQuote } from '@drover/protocol'

const POLICY = 'drover-rehearsal'
const LOCAL_PROVISIONERS = 'local-path|no-provisioner'
const LOCAL_VOLUMES = ['local', 'hostPath']
const LOCAL_POD_VOLUMES = [
  'configMap',
  'downwardAPI',
  'emptyDir',
  'ephemeral',
  'hostPath',
  'image',
  'persistentVolumeClaim',
  'projected',
  'secret',
]

const hasAny = (object: string, fields: readonly string[]): string =>
  fields.map((field) => `has(${object}.${field})`).join(' || ')

const ALLOWED_BY_KIND = {
  Pod: `!has(object.spec.volumes) || object.spec.volumes.all(v, ${hasAny('v', LOCAL_POD_VOLUMES)})`,
  PersistentVolume: hasAny('object.spec', LOCAL_VOLUMES),
  StorageClass: `object.provisioner.matches('${LOCAL_PROVISIONERS}')`,
}

const admissionObject = (kind: string, spec: object): object => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind,
  metadata: { name: POLICY },
  spec,
})

/** Helm, Flux and the workloads' controllers would create the deleted objects again. */
const GUARD = [
  admissionObject('ValidatingAdmissionPolicy', {
    matchConstraints: {
      resourceRules: [
        {
          apiGroups: ['', 'storage.k8s.io'],
          apiVersions: ['v1'],
          operations: ['CREATE'],
          resources: ['pods', 'persistentvolumes', 'storageclasses'],
        },
      ],
    },
    validations: Object.entries(ALLOWED_BY_KIND).map(([kind, allowed]) => ({
      expression: `request.kind.kind != '${kind}' || ${allowed}`,
      message: 'a rehearsal uses no network storage',
    })),
  }),
  admissionObject('ValidatingAdmissionPolicyBinding', { policyName: POLICY, validationActions: ['Deny'] }),
]

const PROBE = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: POLICY },
  provisioner: 'probe',
}

const printJson = (value: object): string => `printf %s ${shellQuote(JSON.stringify(value))}`
const forEachItem = (line: string): string =>
  `-o go-template=${shellQuote(`{{range .items}}${line}{{"\\n"}}{{end}}`)}`
const lacksAll = (prefix: string, fields: readonly string[]): string =>
  `not (or ${fields.map((field) => `(ne (printf "%T" ${prefix}.${field}) "<nil>")`).join(' ')})`

const FULL_NAME = '{{.metadata.namespace}}/{{.metadata.name}}'

/**
 * Removes the network storage from a copy in which no pod has started yet, so no driver sees the deletions.
 * Without its attachments, no driver detaches a volume from a real host either. Prints `claim NAME` or `pod
 * NAME` for each object that then has no volume.
 */
export const BLOCK_NETWORK_VOLUMES = `set -e
PATH=$PATH:/usr/local/bin:/opt/bin
${printJson({ apiVersion: 'v1', kind: 'List', items: GUARD })} | k3s kubectl apply -f - >/dev/null
tries=0
until answer=$(${printJson(PROBE)} | k3s kubectl create --dry-run=server -f - 2>&1); echo "$answer" | grep -q 'no network storage'; do
  [ $((tries += 1)) -lt 60 ] || { echo "the admission policy has no effect: $answer" >&2; exit 1; }
  sleep 1
done
list_network_storage() {
  k3s kubectl get pv ${forEachItem(`{{if ${lacksAll('.spec', LOCAL_VOLUMES)}}}pv/{{.metadata.name}}{{end}}`)} &&
  k3s kubectl get volumeattachments -o name &&
  classes=$(k3s kubectl get storageclasses ${forEachItem('{{.metadata.name}} {{.provisioner}}')}) &&
  echo "$classes" | awk 'NF && $2 !~ /${LOCAL_PROVISIONERS}/ { print "storageclass/" $1 }'
}
objects=$(list_network_storage)
[ -z "$objects" ] || k3s kubectl delete --wait=false $objects >/dev/null
objects=$(list_network_storage)
[ -z "$objects" ] || k3s kubectl patch --type=merge -p '{"metadata":{"finalizers":null}}' $objects >/dev/null || true
objects=$(list_network_storage)
[ -z "$objects" ] || { echo "these can't be deleted:" $objects >&2; exit 1; }
pods=$(k3s kubectl get pods -A ${forEachItem(`{{$name := printf "%s/%s" .metadata.namespace .metadata.name}}{{range .spec.volumes}}{{if ${lacksAll('', LOCAL_POD_VOLUMES)}}}{{$name}}{{"\\n"}}{{end}}{{end}}`)})
for pod in $(echo "$pods" | sort -u); do
  k3s kubectl delete pod --force --wait=false --ignore-not-found -n "\${pod%/*}" "\${pod#*/}" >/dev/null
  echo "pod $pod"
done
left=$(k3s kubectl get pv,storageclasses ${forEachItem('{{.kind}}/{{.metadata.name}}')})
claims=$(k3s kubectl get pvc -A ${forEachItem(`{{if .spec.volumeName}}PersistentVolume/{{.spec.volumeName}} ${FULL_NAME}{{else if .spec.storageClassName}}StorageClass/{{.spec.storageClassName}} ${FULL_NAME}{{end}}`)})
printf '%s\\n' "$left" "$claims" | awk 'NF == 1 { left[$1] } NF == 2 && !($1 in left) { print "claim " $2 }'`

const HEADINGS = {
  claim: 'The copy mounts no network volume, so the pods of these claims stay Pending',
  pod: "These pods name a network volume themselves, so the copy doesn't start them",
}

/** Turns the script's output into lines for the user. */
export const describeBlockedVolumes = (output: string): string =>
  Object.entries(HEADINGS)
    .map(([kind, heading]) => {
      const names = output
        .split('\n')
        .flatMap((line) => (line.startsWith(`${kind} `) ? line.slice(kind.length + 1) : []))
      return names.length === 0 ? '' : `${heading}: ${names.join(', ')}\n`
    })
    .join('')
