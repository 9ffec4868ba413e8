package io.mirach.admin;

/** Whether a disk is to be emptied. */
public record DiskDutyRequest(boolean draining) {}
