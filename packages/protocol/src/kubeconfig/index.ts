// The web page loads this, so it must not import zod.
export type { IssuedKubeconfig, KubeconfigBody, PersonalKubeconfig } from '../resources/kubeconfig.ts'
export {
  createKubeconfigKey,
  type KubeconfigKey,
  kubernetesUserOf,
  readKubeconfigId,
} from './certificate-request.ts'
export { assembleKubeconfig, type KubeconfigCredentials, renderKubeconfig } from './render-kubeconfig.ts'
export {
  CLUSTER_ROLES,
  KUBECONFIG_MINUTES,
  KUBERNETES_ROLES,
  type KubernetesRole,
  kubernetesRolesOf,
} from '../resources/kubeconfig-roles.ts'
