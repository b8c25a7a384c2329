// How the applications' owner installs and updates them, with Helm and kubectl on a laptop.
import { cpSync, existsSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import type { Laptop } from '../drover/laptop.ts'
import { findHelm } from './requirements.ts'

const WAIT = '--timeout 300s'
const NEXT_VERSION = `awk -F . -v OFS=. '/^version:/ { $3++ } 1' accounts-chart/Chart.yaml >next; mv next accounts-chart/Chart.yaml`

export const HELM_UPGRADE = `${NEXT_VERSION}; helm upgrade accounts accounts-chart -n accounts --wait ${WAIT}`
export const KUBECTL_APPLY = 'kubectl apply -f notes.yaml'

/** Installs both applications. The other Nodes are cordoned until the volumes are on `node`. */
export const installApplications = async ({ home, must }: Laptop, node: string): Promise<void> => {
  for (const name of ['accounts-chart', 'notes.yaml'])
    cpSync(join(import.meta.dirname, name), join(home, name), { recursive: true })
  if (!existsSync(join(home, 'bin/helm'))) symlinkSync(findHelm() ?? '', join(home, 'bin/helm'))
  await must(`
    kubectl wait -n kube-system --for create deployment/traefik ${WAIT}
    kubectl rollout status -n kube-system deployment/traefik ${WAIT}
    others=$(kubectl get nodes -o name -l kubernetes.io/hostname!=${node})
    kubectl cordon $others
    helm install accounts accounts-chart -n accounts --create-namespace
    ${KUBECTL_APPLY}
    kubectl wait -n accounts --for create pod/accounts-postgresql-0 ${WAIT}
    for namespace in accounts notes; do kubectl wait -n $namespace --all pvc --for 'jsonpath={.status.phase}=Bound' ${WAIT}; done
    kubectl uncordon $others
    for namespace in accounts notes; do kubectl wait -n $namespace --all pods --for condition=Ready ${WAIT}; done`)
}

/** Returns a command that runs SQL in the database of `accounts`. */
export const psqlCommand = (query: string): string =>
  `kubectl exec -n accounts accounts-postgresql-0 -- psql -U accounts -qAtc "${query}"`
