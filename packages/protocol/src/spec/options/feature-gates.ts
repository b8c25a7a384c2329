// The feature gates of Kubernetes v1.28 to v1.37, from the feature lists in each release's source.
import { type Lifetime, parseLifetimes } from './lifetime.ts'

export const FEATURE_GATES: ReadonlyMap<string, Lifetime> = parseLifetimes(`
  APIListChunking=29-33 APIPriorityAndFairness=29-31 APIResponseCompression APISelfSubjectReview=28-30
  APIServerIdentity APIServerTracing=34-37 APIServerWebhookAuthenticationToken+37 APIServingWithRoutine+30
  AdmissionWebhookMatchConditions=30-33 AggregatedDiscoveryEndpoint=30-33
  AggregatedDiscoveryRemoveBetaType+33=35 AllAlpha AllBeta AllowDNSOnlyNodeCSR+31
  AllowInsecureKubeletCertificateSigningRequests+31 AllowOverwriteTerminationGracePeriodSeconds+32!35
  AllowParsingUserUIDFromCertAuth+33 AllowServiceExternalIPs+36 AllowServiceLBStatusOnNonLB+29!32-35
  AllowUnsafeMalformedObjectDeletion+32 AnonymousAuthConfigurableEndpoints+31=34-37 AnyVolumeDataSource=33-37
  AppArmor=31-33 AppArmorFields+30=31-33 AtomicFIFO AtomicWriteVolumeUserFields+37
  AuthorizeNodeWithSelectors+31=34-37 AuthorizePodWebsocketUpgradeCreatePermission+35
  AuthorizeWithSelectors+31=34-37 BtreeWatchCache+32=33-37 CBORServingAndStorage+32 CPUManager=28-33
  CPUManagerPolicyAlphaOptions CPUManagerPolicyBetaOptions CPUManagerPolicyOptions=33
  CRDObservedGenerationTracking+35 CRDValidationRatcheting=33 CRIListStreaming+36 CSIMigrationAzureFile=28-30
  CSIMigrationPortworx=33-36 CSIMigrationRBD-31 CSIMigrationvSphere=28-29 CSINodeExpandSecret=29-31
  CSIServiceAccountTokenSecrets+35=36 CSIVolumeHealth ChangeContainerStatusOnKubeletRestart+35
  ClearingNominatedNodeNameAfterBinding+34 ClientsAllowCARotation ClientsAllowCBOR ClientsAllowTLSCacheGC
  ClientsPreferCBOR CloudControllerManagerWatchBasedRoutesReconciliation+35 CloudControllerManagerWebhook
  CloudDualStackNodeIPs=30-32 ClusterTrustBundle ClusterTrustBundleProjection+29 ComponentFlagz+32
  ComponentSLIs=32-35 ComponentStatusz+32 CompositePodGroup+37 ConcurrentWatchObjectDecode+31
  ConsistentHTTPGetHandlers=30-31 ConsistentListFromCache=34-37 ConsistentListFromCacheSkipTimeoutFallback+37
  ConstrainedImpersonation+35 ContainerCheckpoint ContainerRestartRules+34 ContainerStopSignals+33
  ContextualLogging ControllerManagerReleaseLeaderElectionLockOnExit+36 CoordinatedLeaderElection+31
  CronJobTimeZone=28-29 CronJobsScheduledAnnotation=32-35 CrossNamespaceVolumeDataSource
  CustomCPUCFSQuotaPeriod CustomResourceFieldSelectors+30=32 CustomResourceValidationExpressions=29-31
  DRAAdminAccess+32=36 DRAConsumableCapacity+34 DRAControlPlaneController+31-32 DRADerivedAttributes+37
  DRADeviceBindingConditions+34 DRADeviceCompatibilityGroups+37 DRADeviceTaintRules+35 DRADeviceTaints+33
  DRAExtendedResource+34=37 DRAFractionalCapacityRange+37 DRAListTypeAttributes+36
  DRANodeAllocatableResources+36 DRAOptionalNodeOperations+37 DRAPartitionableDevices+33
  DRAPartitionableDevicesType+37 DRAPrioritizedList+33=37 DRAResourceClaimDeviceStatus+32=37
  DRAResourceClaimGranularStatusAuthorization+36 DRAResourcePoolStatus+36 DRASchedulerFilterTimeout+34
  DRAWorkloadResourceClaims+36 DeclarativeValidation+33=36 DeclarativeValidationBeta+36
  DeclarativeValidationTakeover+33!37 DefaultHostNetworkHostPortsInPodTemplates-31 DefaultPodSysctls+37
  DeploymentReplicaSetTerminatingReplicas+33 DetectCacheInconsistency+34 DevicePluginCDIDevices=31-34
  DisableAllocatorDualWrite+31=35 DisableCPUQuotaWithExclusiveCPUs+33=37 DisableCloudProviders=31-33
  DisableKubeletCloudCredentialProviders=31-33 DisableNodeKubeProxyVersion+29=36 DownwardAPIHugePages=28-29
  DynamicResourceAllocation=35 EfficientWatchResumption=28-33 ElasticIndexedJob=31-34 EmptyDirVolumeMode+37
  EnvFiles+34 EtcdRangeStream+37 EventedPLEG EvictionRequestAPI+37 ExcludeAdmissionWebhookVirtualResources+37
  ExecProbeTimeout=35 ExpandedDNSConfig=28-30 ExperimentalHostUserNamespaceDefaulting!28-30
  ExtendWebSocketsToKubelet+36 ExternalServiceAccountTokenSigner+32=36 GRPCContainerProbe=28-29
  GRPCContainerProbeTLS+37 GangScheduling+35-37 GenericWorkload+35 GitRepoVolumeDriver+33!36
  GracefulNodeShutdown GracefulNodeShutdownBasedOnPodPriority H2CContainerProbe+37
  HPAConfigurableTolerance+33=37 HPAContainerMetrics=30-32 HPAGeneration+37 HPAOptimizedSelectorStore+37
  HPAScaleToZero HonorPVReclaimPolicy=33-36 HostnameOverride+34=37 HugepageAwareEviction+37
  IPTablesOwnershipCleanup=28-30 ImageMaximumGCAge+29=35 ImageVolume+31=36 ImageVolumeWithDigest+36
  InOrderInformers InOrderInformersBatchProcess InPlacePodLevelResourcesVerticalScaling+35
  InPlacePodVerticalScaling=35 InPlacePodVerticalScalingAllocatedStatus+32-36
  InPlacePodVerticalScalingExclusiveCPUs+32 InPlacePodVerticalScalingExclusiveMemory+34
  InPlacePodVerticalScalingInitContainers+36=37 InPlacePodVerticalScalingMemoryBackedVolumes+37
  InPlacePodVerticalScalingSchedulerPreemption+37 InTreePluginAWSUnregister-31
  InTreePluginAzureDiskUnregister-31 InTreePluginAzureFileUnregister-31 InTreePluginGCEUnregister-31
  InTreePluginOpenStackUnregister-31 InTreePluginPortworxUnregister-36 InTreePluginRBDUnregister-31
  InTreePluginvSphereUnregister-31 InformerResourceVersion InterPodAffinityHostnameFastPath+37
  JobBackoffLimitPerIndex=33-37 JobManagedBy+30=35 JobMutableNodeSchedulingDirectives=28-29
  JobPodFailurePolicy=31-33 JobPodReplacementPolicy=34-37 JobReadyPods=29-31 JobSuccessPolicy+30=33-37
  JobTrackingWithFinalizers=28-29 KMSv1 KMSv2=29-32 KMSv2KDF=29-32 KubeProxyDrainingTerminatingNodes=31-33
  KubeProxyIPVS+37 KubeProxyNFTablesLocalhostNodePorts+37 KubeletAllocatedPodsEndpoint+37
  KubeletCgroupDriverFromCRI=34 KubeletCrashLoopBackOffMax+32 KubeletEnsureSecretPulledImages+33
  KubeletFineGrainedAuthz+32=36 KubeletInUserNamespace KubeletPSI+33=36 KubeletPodResources=28-30
  KubeletPodResourcesDynamicResources=36 KubeletPodResourcesGet=36 KubeletPodResourcesGetAllocatable=28-30
  KubeletPodResourcesListUseActivePods+34 KubeletRegistrationGetOnExistsOnly+32 KubeletSeparateDiskGC+29
  KubeletServiceAccountTokenForCredentialProviders+33 KubeletTracing=34 LegacyServiceAccountTokenCleanUp=30-32
  LegacyServiceAccountTokenNoAutoGeneration=28-29 LegacyServiceAccountTokenTracking=28-30
  LegacySidecarContainers+33-34 ListFromCacheSnapshot+33 LoadBalancerIPMode+29=32-35
  LocalStorageCapacityIsolationFSQuotaMonitoring LogarithmicScaleDown=31-37 LoggingAlphaOptions
  LoggingBetaOptions ManifestBasedAdmissionControlConfig+36 MatchLabelKeysInPodAffinity+29=33
  MatchLabelKeysInPodTopologySpread MatchLabelKeysInPodTopologySpreadSelectorMerge+34
  MaxUnavailableStatefulSet MemoryManager=32-36 MemoryQoS MinDomainsInPodTopologySpread=30-32
  MinimizeIPTablesRestore=28-30 MultiCIDRRangeAllocator-29 MultiCIDRServiceAllocator=34
  MutableCSINodeAllocatableCount+33=36 MutablePVNodeAffinity+35 MutablePodResourcesForSuspendedJobs+35
  MutableSchedulingDirectivesForSuspendedJobs+35 MutatingAdmissionPolicy+30 NFTablesNetlink+37
  NFTablesProxyMode+29=33 NativeHistograms+36 NewVolumeManagerReconstruction=30-32
  NodeControllerLeaseCircuitBreaker+37 NodeDeclaredFeatures+35=37 NodeInclusionPolicyInPodTopologySpread=33
  NodeLifecycleConditions+37 NodeLogQuery=36 NodeOutOfServiceVolumeDetach=28-32 NodeSwap=34
  NominatedNodeNameForExpectation+34 OpenAPIEnums OpenAPIV3=28-29 OpportunisticBatching+35
  OrderedNamespaceDeletion+32=34-37 PDBUnhealthyPodEvictionPolicy=31-33 PLEGOnDemandRelist+36=37
  PersistentVolumeClaimUnusedSinceTime+36 PersistentVolumeLastPhaseTransitionTime=31-33
  PodAndContainerStatsFromCRI PodCertificateRequest+34 PodDeletionCost PodDisruptionConditions=31-34
  PodGroupPreemptionPolicy+37 PodHostIPs=30-32 PodIndexLabel=32-35 PodLevelResourceManagers+36
  PodLevelResources+32 PodLevelResourcesFixDefaulting+37 PodLevelResourcesFixKubeletQOSClass+37
  PodLifecycleSleepAction+29=34-37 PodLifecycleSleepActionAllowZero+32=34-37 PodLogsQuerySplitStreams+32
  PodObservedGenerationTracking+33=35 PodReadyToStartContainersCondition=37 PodSchedulingReadiness=30
  PodTopologyLabelsAdmission+33 PodsAPI+36 PortForwardWebsockets+30 PreferSameTrafficDistribution+33=35
  PreventStaticPodAPIReferences+34-37 ProbeHostPodSecurityStandards+34=34-35 ProbeTerminationGracePeriod=28-29
  ProcMountType=36 ProxyTerminatingEndpoints=28-30 QOSReserved ReadWriteOncePod=29-31
  RecoverVolumeExpansionFailure=34 RecursiveReadOnlyMounts+30=33 ReduceDefaultCrashLoopBackOffDecay+33
  RelaxedDNSSearchValidation+32=34-37 RelaxedEnvironmentVariableValidation+30=34
  RelaxedServiceNameValidation+34=37 ReloadKubeletClientCAFile+36 ReloadKubeletServerCertificateFile+31
  RemainingItemCount=29-33 RemoteRequestHeaderUID+32 RemoveSelfLink=28-30
  ResilientWatchCacheInitialization+31=34-37 ResourceHealthStatus+31 ResourceHealthStatusMessage+36
  RestartAllContainersOnContainerExits+35 RetroactiveDefaultStorageClass=28-29 RetryGenerateName+30=32-37
  RotateKubeletServerCertificate RuntimeClassInImageCriApi+29 SELinuxChangePolicy+32=36 SELinuxMount+30
  SELinuxMountReadWriteOncePod=36 SchedulerAsyncAPICalls+34 SchedulerAsyncPreemption+32
  SchedulerPopFromBackoffQ+33 SchedulerPreQueueingHints+37 SchedulerQueueingHints=34-37 SeccompDefault=28-29
  SecurityContextDeny-30 SeparateCacheWatchRPC+29!36 SeparateTaintEvictionController+29=34
  ServerSideApply=28-32 ServerSideFieldValidation=28-32 ServiceAccountNodeAudienceRestriction+32
  ServiceAccountTokenJTI+29=32 ServiceAccountTokenNodeBinding+29=33
  ServiceAccountTokenNodeBindingValidation+29=32 ServiceAccountTokenPodNodeInfo+29=32
  ServiceCIDRStatusFieldWiping+36 ServiceNodePortStaticSubrange=29-31 ServiceTrafficDistribution+30=33-36
  ShardedListAndWatch+36 SidecarContainers=33-37 SizeBasedListCostEstimate+34 SizeMemoryBackedVolumes=32-35
  SkipReadOnlyValidationGCE-31 StableLoadBalancerNodeSet=30-32 StaleControllerConsistencyDaemonSet+36
  StaleControllerConsistencyHPA+37 StaleControllerConsistencyJob+36 StaleControllerConsistencyReplicaSet+36
  StaleControllerConsistencyStatefulSet+36 StatefulSetAutoDeletePVC=32-35 StatefulSetRecreateStrategy+37
  StatefulSetSemanticRevisionComparison+34 StatefulSetStartOrdinal=31-34 StorageCapacityScoring+33
  StorageNamespaceIndex+30 StorageVersionAPI StorageVersionHash StorageVersionMigrator+30
  StreamingCollectionEncodingToJSON+33=34-37 StreamingCollectionEncodingToProtobuf+33=34-37
  StrictCostEnforcementForVAP+30=32-35 StrictCostEnforcementForWebhooks+30=32-35 StrictIPCIDRValidation+33
  StructuredAuthenticationConfiguration+29=34-37 StructuredAuthenticationConfigurationEgressSelector+34
  StructuredAuthenticationConfigurationJWKSMetrics+35 StructuredAuthorizationConfiguration+29=32-36
  SupplementalGroupsPolicy+31=35 SystemdWatchdog+32=35 TaintTolerationComparisonOperators+35
  TokenRequestServiceAccountUIDValidation+34 TopologyAwareHints=33-36 TopologyAwareWorkloadScheduling+36
  TopologyManager=28-29 TopologyManagerPolicyAlphaOptions TopologyManagerPolicyBetaOptions
  TopologyManagerPolicyOptions=36 TranslateStreamCloseWebsocketRequests+29 UnauthenticatedHTTP2DOSMitigation
  UnknownVersionInteroperabilityProxy UnlockWhileProcessingFIFO UserNamespacesHostNetworkSupport+35
  UserNamespacesPodSecurityStandards+29-35 UserNamespacesSupport=36 ValidatingAdmissionPolicy=30-32
  VolumeAttributesClass+29=36 VolumeBindMountOptions+37 VolumeCapacityPriority-33 VolumeLimitScaling+35
  WatchBookmark=28-33 WatchCacheInitializationPostStartHook+31=37
  WatchFromStorageWithoutResourceVersion+29!33-36 WatchList WatchListClient WatchListCompression+37
  WebhookRoundTripLoadBalancing+37 WinDSR=34 WinOverlay=34 WindowsCPUAndMemoryAffinity+32
  WindowsGracefulNodeShutdown+32 WindowsHostNetwork WorkloadAwarePreemption+36-37 WorkloadWithJob+36
  ZeroLimitedNominalConcurrencyShares+29=30-32
`)

/** Splits the value of `feature-gates` into each gate and its value as written. */
export const parseFeatureGates = (pairs: string): readonly (readonly [gate: string, value: string])[] =>
  pairs
    .split(',')
    .filter((pair) => pair.trim() !== '')
    .map((pair) => {
      const [gate = '', value = ''] = pair.split('=')
      return [gate.trim(), value.trim()]
    })

/** Returns why these aren't `Gate=bool` pairs, or null if they are. */
export const featureGatesError = (pairs: string): string | null => {
  const [gate] =
    parseFeatureGates(pairs).find(([, value]) => !/^(?:[tT]rue|[fF]alse|TRUE|FALSE|[tTfF01])$/.test(value)) ??
    []
  return gate === undefined ? null : `${gate} needs a value: type ${gate}=true`
}
