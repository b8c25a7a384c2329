// The rules for k3s options that the planner and the resident Drover agent share. It loads no YAML parser.
export { CRITICAL_OPTIONS, criticalValueOf } from '../spec/options/critical-options.ts'
export {
  deniedOptionsIn,
  isDeniableName,
  type StepSettings,
  stepSettingsOf,
} from '../spec/options/denied-options.ts'
export { isHarmlessSetting } from '../spec/options/harmless-options.ts'
export { itemsOf, settingNameOf, settingsIn, FLAG_ALIASES } from '../spec/options/option-names.ts'
