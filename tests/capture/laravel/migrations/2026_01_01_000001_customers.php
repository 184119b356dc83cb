<?php

use Illuminate\Support\Facades\Schema;

return new class extends Illuminate\Database\Migrations\Migration {
    public function up(): void
    {
        Schema::create('customers', function ($table) {
            $table->integer('id')->primary();
            $table->string('mail', 80)->nullable();
        });
    }
};
