// Parts of the generated types that several answers share.
import type { Chain, FoundVolume, Limits, Volume, VolumeHealth } from "./views.js";

export type AnyVolume = Pick<Volume, "id" | "name" | "sizeBytes" | "allocatedBytes" | "snapshots">;
export type Condition = Pick<VolumeHealth, "health" | "problems">;
export type Job = Pick<Chain, "store" | "progress" | "problem">;
export type Measure = Exclude<keyof Limits, "burstMs"> | "p99Ms";
export type Tags = FoundVolume["tags"];
