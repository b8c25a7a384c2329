export { assembleKubeconfig, createKubeconfigKey, kubernetesRolesOf } from '@drover/protocol/kubeconfig'
