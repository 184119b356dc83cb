<?php

use Illuminate\Support\Facades\{DB, Schema};

return new class extends Illuminate\Database\Migrations\Migration {
    public function up(): void
    {
        Schema::table('customers', fn ($table) => $table->text('note')->nullable());
        DB::table('customers')->update(['note' => 'old']);
    }
};
